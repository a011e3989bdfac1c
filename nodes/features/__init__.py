"""The features that a node has beyond reserving and charging, each in a package that plugs into the core.

A feature may import the core, the API's parts and everything below these, and only the features below it in ``.importlinter``.
A package whose name ends in ``_files`` only reads users' files, and has no ``Feature``.
"""
