"""Readers of the files that say when real vehicles came: recorded sessions and timetables.

A reader returns plain records. ``sim.fleet`` turns the records into vehicles.
"""
