"""Seeded requests that are compared with the reference model: sequences, and races of two steps.

=================  ==========================================================
``drawing``        the kinds of window, and the steps of a sequence
``playback``       sends the steps to a point, and tells the model the outcomes
``booking_ids``    the id by which a cancellation names its booking
``playing``        plays the sequences of a run
``shrinking``      deletes the steps that a violation doesn't need
``pairs``          the kinds of race between two steps, and their plans
``pair_playback``  sends two steps at once, and probes the state that they leave
``racing``         plays the races of two steps of a run
=================  ==========================================================
"""
