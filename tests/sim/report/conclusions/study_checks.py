"""Recomputes the conclusions of comparisons and sweeps from the histories of their runs."""

import json
import re
from pathlib import Path
from statistics import fmean
from typing import Any

import pytest

from tests.sim.report.conclusions.reader import Json, Played, page_text, rank

_T_OF_TWO_RUNS = 12.706
"""Student's t for 95 % and one degree of freedom."""


def figures_of(run: Played, load_s: float) -> dict[str, float]:
    """Return the figures of a run that a sweep and a comparison share. A figure without data is left out."""
    visits = run.visits(load_s)
    waits_s = run.waits_s(load_s)
    booking = [
        attempt for attempt in run.load if attempt.sent["f"] == "reserve" and attempt.sent["intended_ns"] < load_s * 1e9
    ]
    figures = {
        "offered_per_h": 3_600 * len(visits) / load_s,
        "served_share": len(waits_s) / len(visits),
        "unanswered_share": fmean(not attempt.is_decided for attempt in booking),
        "error_share": fmean(not attempt.is_decided for attempt in run.load),
    }
    return figures | ({"waiting_mean_s": fmean(waits_s)} if waits_s else {})


def comparison(changes: list[dict[str, Any]], before: Json, after: Json) -> int:
    """Check the rows of ``recarga compare --json``. ``before`` and ``after`` are results of ``figures_of``."""
    known = [change for change in changes if change["measure"] in before.keys() & after.keys()]
    assert len(known) >= 4
    for change in known:
        name = change["measure"]
        assert (change["before"], change["after"]) == pytest.approx((before[name], after[name])), name
        if change["verdict"] in ("better", "worse") or change["agreement"] == "differs":
            assert before[name] != pytest.approx(after[name], rel=0.04), name
    for change in changes:
        if change["agreement"] == "differs" and change["measure"].endswith("_share"):
            assert abs(change["after"] - change["before"]) >= 0.001, change
        if change["agreement"] and change["measure"] == "double_bookings":
            assert change["agreement"] == "zero"
    return len(known)


def sweep(folder: Path, said: str, runs: dict[int, list[Played]], load_s: float) -> int:
    """Check a sweep over the number of nodes, with two replications and the limit ``p95 < 200ms``."""
    page = page_text(folder / "sweep.html")
    figures = {nodes: [figures_of(run, load_s) for run in played] for nodes, played in runs.items()}
    for cell in json.loads((folder / "sweep.json").read_text())["cells"]:
        of_runs = figures[cell["settings"]["network.nodes"]]
        for name in of_runs[0].keys() & of_runs[1].keys():
            assert cell["estimates"][name]["value"] == pytest.approx(fmean(run[name] for run in of_runs)), name
    enough = [nodes for nodes, played in runs.items() if all(map(_passes, played))]
    for text in (said, page):
        named = re.search(r"number of nodes that is enough in every run is (\d+)", text)
        assert (named and int(named[1])) == min(enough, default=None)
        assert not re.search(r"\d of \d limits? held", text)
    fewer, more = figures.values()
    leads = [late["error_share"] - early["error_share"] for early, late in zip(fewer, more, strict=True)]
    is_beyond_chance = abs(fmean(leads)) > _T_OF_TWO_RUNS * abs(leads[0] - leads[1]) / 2 and abs(fmean(leads)) >= 0.001
    markup = (folder / "sweep.html").read_text().partition("Differences from one setting to the next: Load")[2]
    titles = re.findall(r'<th scope="col" class="number">(.*?)<', markup.partition("</thead>")[0])
    cells = re.findall(r'<td class="number( strong)?">', markup.partition("</tbody>")[0])
    assert bool(cells[titles.index("Errors")]) == is_beyond_chance
    return len(runs)


def _passes(run: Played) -> bool:
    """Whether a run has kept its promises and its limit, which implies the limit ``error_rate < 1 %``."""
    took_ms = [(attempt.done["time_ns"] - attempt.sent["intended_ns"]) / 1e6 for attempt in run.load]
    error_share = fmean(not attempt.is_decided for attempt in run.load)
    return rank(took_ms, 0.95) < 200 and error_share < 0.01 and "was broken" not in run.said
