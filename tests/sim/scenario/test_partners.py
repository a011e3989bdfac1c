"""``network.companies``: what is refused, and where."""

from pathlib import Path

import pytest

from nodes.util.documents import DocumentError
from sim.runs.model_run import ModelRun
from sim.runs.run_folder import RunFolder
from sim.scenario.advice.modes import check_central_system, check_local, check_remote
from sim.scenario.load import LoadedScenario, load_scenario


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ("network.companies.0.name=Brisa", "companies[1].name: there is another company 'Brisa'"),
        ("network.companies.0.nodes=[aurora, x]", "companies[0].nodes[1]: there is no node x; there are aurora, "),
        ("network.companies.0.nodes=[aurora, coral]", "companies[2].nodes[0]: coral belongs to Aurora already"),
        ("network.companies.1.nodes=[brisa-north]", "expected every node in a company; none has brisa-south"),
        ("network.companies.0.partners=[Aurora]", "there is no other company 'Aurora'; there are Brisa, Coral"),
        ("network.companies.0.lies=[inflate]", "did you mean 'inflates'?"),
        ("virtual.through_api=true", "virtual.through_api: expected false with network.companies"),
    ],
)
def test_a_mistake_is_named(change: str, message: str) -> None:
    with pytest.raises(DocumentError) as caught:
        load_scenario(Path("companies"), [change])
    assert message in str(caught.value)


def test_other_modes_refuse_companies(tmp_path: Path) -> None:
    def without_nodes(loaded: LoadedScenario) -> None:
        ModelRun(loaded, RunFolder(tmp_path), "test", lambda _: None)

    for check in (check_local, check_remote, check_central_system, without_nodes):
        with pytest.raises(DocumentError, match=r"network\.companies: works in virtual runs only"):
            check(load_scenario(Path("companies")))
