"""The vehicles: when each arrives, what its driver plans, and its visit as a SimPy process.

Begin with ``vehicle``, which chooses the kind of visit, and ``reserved_visit``, which is the ordinary kind.
"""
