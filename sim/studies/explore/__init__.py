"""Exploration: runs a scenario under many seeds in virtual time, audits each run, and shrinks the first that fails.

================  =================================================================================
``exploration``   all seeds in order, up to the first that fails; every seed twice to find nondeterminism
``one_seed``      runs and audits one seed in the current process
``outcome``       result of a seed: violations, or the exception that ended it
``task``          what a worker process runs; ranges of seeds
``workers``       runs tasks in a pool of worker processes; the workers' program
``failing_run``   run folders of a failing seed, before and after shrinking
``shrink``        delta debugging of a failing scenario (ddmin)
``simplify``      the single simplifications that it tries
``story``         readable timeline of a failing run
``planted``       tests the exploration itself with planted bugs
``replay``        repeats a run from its folder and compares the two
================  =================================================================================

No module here imports ``nodes`` at its top if a worker needs it before the planted bug is in place.
"""
