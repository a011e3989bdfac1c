"""The rules of a charging point: pure records and functions, without clock, randomness or I/O.

This package imports only the standard library.
"""
