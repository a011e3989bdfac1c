"""The simulation engine: an asyncio event loop in virtual time, SimPy processes beside it, and seeded random
streams.

This package also starts worker processes. Of the laboratory, it may import only ``sim.util`` and the errors.
"""
