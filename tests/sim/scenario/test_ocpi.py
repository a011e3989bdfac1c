"""The key ``network.parties``."""

from pathlib import Path

import pytest

from nodes.util.documents import DocumentError
from sim.scenario.advice.modes import check_local, check_remote
from sim.scenario.load import load_scenario

SCENARIO = Path("ocpi_exploration")


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ("network.parties.0.name=server1", "a node or another party is called server1"),
        ("network.parties.0.name=hub", "a node or another party is called hub"),
        ("network.parties.0.share=0.9", "add up to at most 1"),
        ("network.companies=[{name: A, nodes: [server1]}]", "together with companies"),
    ],
)
def test_invalid_parties_are_refused(change, message):
    with pytest.raises(DocumentError, match=message):
        load_scenario(SCENARIO, [change])


@pytest.mark.parametrize("check", [check_local, check_remote])
def test_other_modes_refuse_parties(check):
    with pytest.raises(DocumentError, match=r"network\.parties: works in virtual runs only"):
        check(load_scenario(SCENARIO))
