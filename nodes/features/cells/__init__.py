"""Cells: in a large network a node holds a bounded share of the other nodes' points, and forwards searches for the rest."""
