"""Races, crowds, and the concentration of demand."""
