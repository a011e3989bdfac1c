"""Items of a later version pass, and malformed items don't."""

import pytest

from nodes.cluster.fan_out import read_tolerantly
from nodes.features.history.schemas import NodeErasure


def test_only_unknown_values_and_members_are_tolerated():
    item = {"node": "server2", "state": "shredding", "shredder": 3}
    assert read_tolerantly(NodeErasure, item) == item
    for wrong in ({"state": 5}, {"done_ms": "5"}):
        with pytest.raises(ValueError, match="validation error"):
            read_tolerantly(NodeErasure, item | wrong)
