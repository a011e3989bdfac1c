"""Benchmarks with charging stations."""
