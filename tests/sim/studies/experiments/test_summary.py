"""What a sweep concludes, its page and its table."""

import csv
import io
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import pytest

from sim.errors import ExperimentError
from sim.report.wording import typeset
from sim.studies.experiments.comparison import compare
from sim.studies.experiments.figures import format_difference, format_range
from sim.studies.experiments.grid import Axis, cells_of
from sim.studies.experiments.measures import MEASURES
from sim.studies.experiments.model import Interval
from sim.studies.experiments.page import read_sweep, render, write_sweep
from sim.studies.experiments.replication import Result, Results, Task
from sim.studies.experiments.schedule import Schedule, StoppingRule
from sim.studies.experiments.summary import _untested
from tests.sim.studies.experiments.made import QUICK, result_of, rising, scenario_file, summed, task_for

pytestmark = pytest.mark.slow


def test_pairs_of_the_same_seed_show_what_cells_alone_do_not(tmp_path: Path) -> None:
    """That is what common random numbers are for."""
    low, high = summed(tmp_path, rising).cells
    one = low.estimates["served_share"]
    other = high.estimates["served_share"]
    assert one.high is not None
    assert other.low is not None
    assert other.low < one.high, "the intervals overlap"
    found = high.differences["served_share"]
    assert high.against == 0
    assert found.low is not None
    assert 0.009 < found.low < 0.011
    assert (low.against, low.differences) == (None, {})


def test_a_percentile_is_that_of_all_replications_together(tmp_path: Path) -> None:
    """One long quiet replication and three short busy ones: the mean of their percentiles would be 75."""

    def play(task: Task) -> Result:
        return result_of(task, waits=(1.0,) * 10_000 if task.seed == 1 else (100.0,))

    p90 = summed(tmp_path, play).cells[0].estimates["waiting_p90_s"]
    assert p90.value == pytest.approx(1.0, rel=0.01)


def test_the_page_shows_how_much_single_runs_differ(tmp_path: Path) -> None:
    """The interval is that of the mean; a single day may be far from it."""
    report = summed(tmp_path, lambda task: result_of(task, 0.2 * task.seed))
    assert format_range(MEASURES["served_share"], report.cells[0]) == "20.0 % to 80.0 %"
    assert f'<td class="number range">{typeset("20.0 % to 80.0 %")}</td>' in render(report)


def test_the_verdict_is_that_of_the_worst(tmp_path: Path) -> None:
    """One broken promise among many runs is a broken promise."""
    verdicts = {(0, 2): "INVALID", (1, 3): "FAIL"}
    report = summed(tmp_path, lambda task: result_of(task, verdict=verdicts.get((task.cell, task.seed), "PASS")))
    assert report.verdict == "FAIL"
    assert "seed 3" in report.explanation
    assert report.cells[1].verdicts == {"PASS": 3, "FAIL": 1}
    invalid = summed(tmp_path, lambda task: result_of(task, verdict="INVALID" if task.seed == 1 else "PASS"))
    assert invalid.verdict == "INVALID"
    assert "1 INVALID</span>" in render(invalid), "a figure from a run that proves nothing is marked"


def test_the_page_begins_with_the_answer_and_not_with_settings_that_are_not_enough(tmp_path: Path) -> None:
    """A limit that low settings miss is no fault of the sweep."""

    def play(task: Task) -> Result:
        margins: dict[str, float | None] = {"served_share >= 50 %": 0.1 * task.cell - 0.05 + 0.001 * task.seed}
        return replace(result_of(task, verdict="PASS" if task.cell else "FAIL"), margins=margins)

    report = replace(summed(tmp_path, play), mode="model")
    assert report.verdict == "FAIL"
    assert report.answer.startswith("From rate per h 20 on, at least 50 % of the drivers charge on average")
    page = render(report).replace("<span>", "").replace("</span>", "")
    assert page.index(typeset(report.answer)) < page.index("runs missed a limit")
    assert "FAIL" not in page
    assert ">rate per h</text>" in page, "the axis of the charts"


def test_the_files_hold_the_same_and_are_read_again(tmp_path: Path) -> None:
    """The table for other programs, the page for people, the JSON for both."""
    report = summed(tmp_path, rising)
    write_sweep(report, tmp_path)
    assert read_sweep(tmp_path) == report
    rows = list(csv.DictReader(io.StringIO((tmp_path / "sweep.csv").read_text())))
    assert {row["fleet.rate_per_h"] for row in rows} == {"10.0", "20.0"}
    (row,) = (each for each in rows if each["measure"] == "served_share" and each["cell"] == "1")
    assert float(row["value"]) == report.cells[1].estimates["served_share"].value
    page = (tmp_path / "sweep.html").read_text()
    assert '<a href="reports/0-0.html">' in page
    assert "--seed 1 &lt;x&gt;" in page, "text is text"
    assert page.count("<svg") >= 2
    assert "http://" not in page
    assert "https://" not in page


@pytest.mark.parametrize(
    ("setting", "written"),
    [("=1+1", "'=1+1"), ("@SUM(A1)", "'@SUM(A1)"), ("-x", "'-x"), ("a\r=1+1", "a\n=1+1"), (-5, "-5"), (True, "true")],
)
def test_no_cell_of_the_table_is_a_formula(tmp_path: Path, setting: str | int, written: str) -> None:
    """Settings and their paths come from users. Negative numbers stay numbers."""
    report = summed(tmp_path, rising)
    axes = [replace(report.axes[0], path="+path", values=[setting])]
    write_sweep(replace(report, axes=axes, cells=[replace(report.cells[0], settings={"+path": setting})]), tmp_path)
    with (tmp_path / "sweep.csv").open(newline="") as file:
        assert {row["'+path"] for row in csv.DictReader(file)} == {written}


@pytest.mark.parametrize("content", ["", "[]", '{"schema_version": 99}', '{"schema_version": 2}'])
def test_a_damaged_file_is_refused_in_one_line(tmp_path: Path, content: str) -> None:
    """With its name."""
    (tmp_path / "sweep.json").write_text(content)
    with pytest.raises(ExperimentError) as refused:
        read_sweep(tmp_path)
    assert "sweep.json" in str(refused.value)
    assert "\n" not in str(refused.value)


def swept(folder: Path, play: Callable[[Task], Result]) -> Path:
    folder.mkdir()
    write_sweep(summed(folder, play, 8), folder)
    return folder


def test_a_small_loss_in_every_pair_is_a_regression_and_noise_is_none(tmp_path: Path) -> None:
    """Both change the mean by about the same."""
    before = swept(tmp_path / "before", lambda task: result_of(task, 0.4 + 0.05 * task.seed))
    worse = swept(tmp_path / "worse", lambda task: result_of(task, 0.3 + 0.05 * task.seed + 0.001 * (task.seed % 2)))
    noise = swept(tmp_path / "noise", lambda task: result_of(task, 0.3 + 0.05 * ((task.seed * 5) % 8)))
    found = compare(before, worse, tolerance=0.05)
    assert [(change.cell, change.measure.name) for change in found.regressions] == [
        ("rate_per_h 10", "served_share"),
        ("rate_per_h 20", "served_share"),
    ]
    assert all(change.paired for change in found.changes)
    assert not compare(before, noise, tolerance=0.05).has_regressed
    assert not compare(before, worse, tolerance=0.5).has_regressed, "within what is tolerated"
    assert not compare(worse, before, tolerance=0.05).has_regressed, "better is no regression"
    same = compare(before, before, tolerance=0.0)
    assert {change.verdict for change in same.changes} == {"same"}


def test_a_newly_broken_promise_is_a_regression_whatever_the_figures_say(tmp_path: Path) -> None:
    """Fast and wrong is wrong."""
    before = swept(tmp_path / "before", result_of)
    broken = swept(tmp_path / "broken", lambda task: result_of(task, verdict="FAIL" if task.cell else "PASS"))
    assert list(compare(before, broken, 0.05).newly_broken) == ["rate_per_h 20"]
    assert not compare(broken, broken, 0.05).has_regressed


def test_a_replication_that_newly_fails_is_a_regression_though_another_failed_before(tmp_path: Path) -> None:
    """One bad seed before is no licence for all of them."""
    one = swept(tmp_path / "one", lambda task: result_of(task, verdict="FAIL" if task.seed == 1 else "PASS"))
    all_of_them = swept(tmp_path / "all", lambda task: result_of(task, verdict="FAIL"))
    assert list(compare(one, all_of_them, 0.05).newly_broken) == ["rate_per_h 10", "rate_per_h 20"]
    assert not compare(all_of_them, one, 0.05).has_regressed


def test_runs_that_prove_nothing_are_named(tmp_path: Path) -> None:
    """Nothing became worse, as far as anybody can tell, which is not far."""
    before = swept(tmp_path / "before", result_of)
    invalid = swept(tmp_path / "invalid", lambda task: result_of(task, verdict="INVALID" if task.cell else "PASS"))
    for found in (compare(before, invalid, 0.05), compare(invalid, before, 0.05)):
        assert found.proves_nothing == ["rate_per_h 20"]
        assert not found.has_regressed


def test_a_difference_of_percentiles_is_one_of_all_replications_together(tmp_path: Path) -> None:
    """One long replication and many short ones: the mean of the percentiles of each would say that half the wait is gone."""

    def waits(short_s: float) -> Callable[[Task], Result]:
        return lambda task: result_of(task, waits=(1.0,) * 10_000 if task.seed == 1 else (short_s,))

    before = swept(tmp_path / "before", waits(100.0))
    after = swept(tmp_path / "after", waits(50.0))
    (change, _) = (each for each in compare(before, after, 0.05).changes if each.measure.name == "waiting_p90_s")
    assert (change.before, change.after) == (pytest.approx(1.0, rel=0.01), pytest.approx(1.0, rel=0.01))
    assert change.difference.value == 0

    def cells_differ(task: Task) -> Result:
        return waits(50.0 if task.cell else 100.0)(task)

    assert summed(tmp_path, cells_differ).cells[1].differences["waiting_p90_s"].value == 0


def test_replications_that_one_side_lacks_are_in_no_pair(tmp_path: Path) -> None:
    """A stopping rule gives one side more of them; the others are still compared seed by seed."""
    before = swept(tmp_path / "before", lambda task: result_of(task, 0.1 * task.seed))
    (tmp_path / "after").mkdir()
    write_sweep(summed(tmp_path / "after", lambda task: result_of(task, 0.1 * task.seed - 0.05), 4), tmp_path / "after")
    (change, _) = (
        each for each in compare(before, tmp_path / "after", 0.01).changes if each.measure.name == "served_share"
    )
    assert change.paired
    assert change.difference.value == pytest.approx(-0.05)
    assert change.verdict == "worse"


def write_summed(folder: Path, play: Callable[[Task], Result], count: int) -> Path:
    """Write a sweep with the results of its replications, as ``recarga sweep`` leaves it."""
    results = Results(folder)

    def kept(task: Task) -> Result:
        result = play(task)
        results.keep(result)
        return result

    write_sweep(summed(folder, kept, count), folder)
    return folder


def test_sweeps_with_different_numbers_of_replications_differ_in_no_figure(tmp_path: Path) -> None:
    """The later replications wait longer, but the settings are the same; and one of them fails."""

    def play(task: Task) -> Result:
        verdict = "FAIL" if task.seed == 8 else "PASS"
        return result_of(task, 0.1 * task.seed, (10.0 * task.seed**2, 1.0), verdict)

    few, many, one = (write_summed(tmp_path / str(count), play, count) for count in (4, 8, 1))
    for before, after, left_out, failed in ((few, many, 8, 2), (many, few, 8, 2), (one, many, 14, 2)):
        found = compare(before, after, 0.0)
        assert {change.verdict for change in found.changes} == {"same"}
        assert all(change.before == change.after for change in found.changes)
        assert (found.left_out, found.left_out_failed, found.has_regressed) == (left_out, failed, False)


def test_without_distributions_both_sides_are_means_of_the_percentiles(tmp_path: Path) -> None:
    """Their files were removed, or an older version didn't name them."""
    few, many = (
        write_summed(tmp_path / str(count), lambda task: result_of(task, waits=(task.seed,)), count) for count in (4, 8)
    )
    for file in (many / "results").iterdir():
        file.unlink()
    (change, _) = (each for each in compare(few, many, 0.0).changes if each.measure.name == "waiting_p90_s")
    assert change.before == change.after == pytest.approx(2.5, rel=0.01)


def test_a_difference_that_no_table_shows_is_none_unless_it_is_asked_for(tmp_path: Path) -> None:
    """Requests take milliseconds in virtual time, and none without nodes."""
    before = swept(tmp_path / "before", lambda task: result_of(task, waits=(100.0,)))
    after = swept(tmp_path / "after", lambda task: result_of(task, waits=(100.01 + 0.001 * task.seed,)))
    verdicts = [
        {each.verdict for each in compare(before, after, tolerance).changes if each.measure.name == "waiting_mean_s"}
        for tolerance in (0.05, 0.0)
    ]
    assert verdicts == [{"same"}, {"worse"}]


@pytest.mark.parametrize(
    ("name", "value", "half_width", "words"),
    [
        ("waiting_mean_s", -0.018, 0.0165, "\N{MINUS SIGN}0.02 ± 0.02 s"),
        ("waiting_mean_s", 8.1, 65.5, "+8.1 ± 65.5 s"),
        ("busy_share", 0.0001, None, "+0.01 %"),
        ("served_share", -0.123, 0.004, "\N{MINUS SIGN}12.3 % ± 0.4 %"),
    ],
)
def test_a_small_difference_is_not_shown_as_none(name: str, value: float, half_width: float | None, words: str) -> None:
    """Neither ``+0.0 ± 0.0 s`` nor ``+< 0.1 %``."""
    assert format_difference(MEASURES[name], Interval(value, None, None, half_width, 5)) == words


def test_a_page_without_latencies_does_not_explain_them(tmp_path: Path) -> None:
    page = render(replace(summed(tmp_path, rising), mode="model"))
    text = page[page.index("<main>") : page.index("</main>")]
    assert "saturation of the points." in text
    assert "latency" not in text.lower()


def test_the_answer_does_not_break_between_a_number_and_its_unit(tmp_path: Path) -> None:
    assert "least 95\N{NO-BREAK SPACE}% of" in render(replace(summed(tmp_path, rising), answer="at least 95 % of all"))


def deciding(undecided: float) -> Callable[[Task], Result]:
    """Undecided requests take the place of refused ones, and are quick."""

    def play(task: Task) -> Result:
        result = result_of(task)
        figures = {
            "granted_per_h": 100 * (1 - undecided),
            "refused_share": 0.7 - undecided,
            "unanswered_share": undecided,
        }
        return replace(result, figures=result.figures | figures | {"reserve_p99_ms": 20 - 10 * undecided})

    return play


def test_a_sweep_shows_accepted_and_undecided_requests_beside_the_refused(tmp_path: Path) -> None:
    report = summed(tmp_path, lambda task: deciding(0.4 * task.cell)(task))
    (warning,) = (text for text in report.warnings if "no decision" in text)
    assert warning.startswith("40.0 % of the requests to reserve got no decision with rate_per_h 20;")
    table = render(report).partition("<h3>Requests to reserve")[2].partition("</thead>")[0]
    assert all(title in table for title in ("Accepted reservations", "Refused reservations", "Undecided reservations"))
    assert not any("no decision" in text for text in summed(tmp_path, deciding(0.005)).warnings)


def test_undecided_requests_make_no_figure_better(tmp_path: Path) -> None:
    """And deciding them is no regression."""
    deciding_all = swept(tmp_path / "all", deciding(0))
    deciding_few = swept(tmp_path / "few", deciding(0.4))
    found = compare(deciding_all, deciding_few, 0.05)
    verdicts = {change.measure.name: change.verdict for change in found.changes}
    assert [verdicts[name] for name in ("refused_share", "reserve_p99_ms", "unanswered_share")] == [
        "unclear",
        "unclear",
        "worse",
    ]
    assert "0 % of the requests to reserve got no decision before, and 40.0 % after" in found.notes[0]
    assert "refused_share" not in {
        change.measure.name for change in compare(deciding_few, deciding_all, 0.05).regressions
    }


def test_a_sweep_says_that_its_latency_limit_was_not_tested(tmp_path: Path) -> None:
    """Also with a faster disk; a slower one tests it."""
    path = scenario_file(tmp_path, f"{QUICK}virtual: {{cpu: none}}\nslo: ['p99(reserve.latency_ms) < 250']\n")
    schedule = Schedule(
        cells_of(path, [Axis("virtual.fsync_ms", [0.1, 1, 50])]), StoppingRule(2), task_for, lambda _: None
    )
    (warning,) = _untested(schedule)
    assert warning.startswith("not tested in 2 of 3 settings")


def test_only_the_first_sentence_of_the_answer_is_large(tmp_path: Path) -> None:
    page = render(replace(summed(tmp_path, rising), answer="From 82.5 kW on. Or more. Or less."))
    assert '"sweep-answer">From 82.5 kW on. <span>Or more. Or less.</span></p>' in page
