"""``all_pairs`` covers every pair of parameters with few rows."""

from itertools import combinations, product

from tests.support.pairs import all_pairs


def test_a_choice_of_pairs_has_every_pair():
    choices = ("abcd", "ef", "gh", "ijk")
    rows = all_pairs(*choices)
    assert len(rows) < 16
    for first, second in combinations(range(4), 2):
        assert {(row[first], row[second]) for row in rows} == set(product(choices[first], choices[second]))
