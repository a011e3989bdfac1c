"""A fixed choice of parameter combinations, in place of their full product."""

from itertools import combinations, product


def all_pairs(*choices):
    """Return a few combinations of the choices, in which every two values of different parameters occur together."""
    rows = product(*(range(len(values)) for values in choices))
    pairs_of = {row: set(combinations(enumerate(row), 2)) for row in rows}
    missing = set().union(*pairs_of.values())
    chosen = []
    while missing:
        row = max(pairs_of, key=lambda row: len(pairs_of[row] & missing))
        missing -= pairs_of[row]
        chosen.append(tuple(values[index] for values, index in zip(choices, row, strict=True)))
    return chosen
