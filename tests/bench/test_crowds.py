"""The benchmark of crowds."""

import shutil

import pytest

from bench.laboratory import compare_crowds
from bench.result import Options

pytestmark = [pytest.mark.long, pytest.mark.system]


@pytest.mark.nightly
def test_both_sizes_are_sent_by_every_sender_and_played_in_virtual_time(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(compare_crowds, "SIZES", (10, 20))
    rivals = ["plain sockets", "k6"] if shutil.which("k6") else ["plain sockets"]
    result = compare_crowds.run(Options(rounds=1))
    assert [ratio.name for ratio in result.ratios] == [
        *(f"sending {drivers} drivers: Recarga / {rival}" for drivers in (10, 20) for rival in rivals),
        "CPU time of a virtual run, s: 20 drivers / 10 drivers",
        "peak memory of a virtual run, MB: 20 drivers / 10 drivers",
    ]
    assert all(ratio.median > 0 for ratio in result.ratios)
