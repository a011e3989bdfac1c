"""The page of ``recarga compare``."""

import re
from dataclasses import replace
from pathlib import Path

from sim.studies.experiments.comparison import BETTER, SAME, UNCLEAR, WORSE, Change, Comparison
from sim.studies.experiments.comparison_page import Side, difference_words, render, result_words, write_comparison
from sim.studies.experiments.measures import MEASURES
from sim.util.statistics.estimate import Estimate
from tests.sim.report.page import read_page

HOSTILE = "<script>alert(1)</script> & \u202e"
SIDES = [Side("four", "../four/report.html"), Side(HOSTILE, None)]


def _change(name: str, before: float, after: float, verdict: str, width: float | None = None, cell: str = "") -> Change:
    found = Estimate(after - before, width, 1 if width is None else 8)
    return Change(cell, MEASURES[name], before, after, found, paired=True, verdict=verdict)


def _comparison(*changes: Change, **members: object) -> Comparison:
    members = {"newly_broken": {}, "proves_nothing": [], "unlike": [], "only_before": [], "only_after": []} | members
    return Comparison(changes=list(changes), confidence=0.99, **members)


def test_what_matters_comes_first_with_its_uncertainty() -> None:
    """Worse, then better, each by relative size; what is the same is folded."""
    found = _comparison(
        _change("offered_per_h", 60.0, 60.0, SAME, 0.0),
        _change("refused_share", 0.2, 0.1, BETTER, 0.05),
        _change("served_share", 0.8, 0.7, WORSE, 0.02),
        _change("waiting_mean_s", 60.0, 180.0, WORSE, 30.0),
    )
    page = read_page(render(found, SIDES))
    table, folded = page.all("table")
    assert [row.all("th")[0].text for row in table.all("tr")[1:]] == [
        "mean waiting time", "share that charged", "refused reservations",
    ]  # fmt: skip
    assert "\N{MINUS SIGN}10.0 ± 2.0 points" in table.text
    assert "vehicles that came" in folded.text
    assert page.all("aside")[0].text.split()[0] == "WORSE"


def test_names_stay_text_and_the_page_needs_no_network() -> None:
    found = _comparison(_change("served_share", 0.8, 0.8, SAME), settings={HOSTILE: (None, HOSTILE)})
    html = render(found, SIDES)
    page = read_page(html)
    assert page.all("script") == []
    assert page.text.count("<script>alert(1)</script>") >= 3
    assert "\u202e" not in html
    assert [link.attributes["href"] for link in page.all("a")] == ["../four/report.html"]
    assert not re.search("https?://", html)


def test_settings_have_rows_of_their_own() -> None:
    """A sweep's question is where it changed."""
    changes = [
        _change("served_share", 0.5, after, UNCLEAR, 0.2, cell)
        for cell, after in (("4 points", 0.6), ("8 points", 0.5))
    ]
    first = read_page(render(_comparison(*changes), SIDES)).all("table")[0]
    assert [row.text for row in first.all("th") if row.attributes["scope"] == "rowgroup"] == ["4 points", "8 points"]


def test_a_direction_that_is_neither_good_nor_bad_is_named() -> None:
    assert result_words(_change("busy_share", 0.5, 0.3, UNCLEAR, 0.1)) == "lower"
    assert result_words(_change("busy_share", 0.5, 0.45, UNCLEAR, 0.1)) == "unclear"
    assert result_words(_change("served_share", 0.5, 0.45, UNCLEAR, 0.1)) == "unclear"
    assert difference_words(_change("waiting_mean_s", 60.0, 0.0, BETTER)) == "\N{MINUS SIGN}60.0 s"


def test_a_value_that_was_0_has_no_relative_difference(tmp_path: Path) -> None:
    """It is in the table, without a bar."""
    for name in ("one", "other"):
        (tmp_path / name).mkdir()
    found = _comparison(_change("refused_share", 0.0, 0.3, WORSE))
    write_comparison(found, tmp_path / "one", tmp_path / "other", tmp_path / "new" / "page.html")
    page = read_page((tmp_path / "new" / "page.html").read_text())
    assert "+30.0 points" in page.text
    assert page.all("svg") == []


def test_figures_that_are_all_zero_are_no_agreement() -> None:
    zero = replace(_change("waiting_mean_s", 0, 0, SAME), agreement="zero")
    agreeing = replace(_change("served_share", 0.8, 0.8, SAME), agreement="agrees")
    for changes, word in (([zero], "UNCLEAR"), ([zero, agreeing], "AGREE")):
        page = read_page(render(_comparison(*changes, modes=("virtual", "local")), SIDES))
        assert page.all("aside")[0].text.split()[0] == word
        assert ("agree on what drivers experience" in page.text) == (word == "AGREE")
