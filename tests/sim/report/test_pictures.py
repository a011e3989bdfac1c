"""The numbers in the pictures and captions of drawn runs, against ``report.json`` and a recount of the history."""

import re
from collections import Counter
from itertools import combinations
from random import Random

import pytest

from tests.sim.report.load_tests import history, percentile, play
from tests.sim.report.page import read_page

pytestmark = pytest.mark.slow

LOAD_S = 6


class Run:
    """A drawn run with vehicles, crowds and a control run, and the requests of its load."""

    def __init__(self, folder, seed):
        rng = Random(seed)
        crowds = [{"drivers": rng.randint(2, 4), "every_s": 1}, {"drivers": rng.randint(100, 140), "at_s": 3}]
        settings = {
            "seed": seed,
            "time": {"duration_s": LOAD_S, "drain_s": 1},
            "network": {"nodes": rng.randint(2, 3), "points_per_node": 20},
            "fleet": {"ramp": [{"at_s": 0, "rate_per_s": rng.randint(2, 6)}], "crowds": crowds},
            "faults": [{"kind": "crash", "node": "server2", "at_s": rng.uniform(4, 5), "for_s": 0.5}],
            "virtual": {"cpu": "default"},
            "slo": [],
        }
        _, self.report = play(folder / "run", LOAD_S, "--control", **settings)
        play(folder / "control", LOAD_S, "--set", "network.strategy=none", **settings)
        self.requests = requests_of(folder / "run")
        self.control_requests = requests_of(folder / "control")
        self.reserving = [request for request in self.requests if request["f"] == "reserve"]
        self.page = read_page((folder / "run" / "report.html").read_text())

    def figure(self, title):
        (found,) = (figure for figure in self.page.all("figure") if title_of(figure).startswith(title))
        return found


def requests_of(folder):
    """Return the requests of vehicles and crowds, without those that tidy up."""
    sent = {}
    requests = []
    for line in history(folder):
        if line["type"] == "invoke" and "tidying" not in line and (line["vehicle"] >= 0 or line["class"] == "crowd"):
            sent[line["process"]] = line
        elif invoke := sent.pop(line["process"], None):
            latency_ms = (line["time_ns"] - invoke["intended_ns"]) / 1e6
            requests.append(invoke | {"answer": line, "ms": latency_ms})
    return requests


def title_of(figure):
    return figure.all("h3")[0].text


def numbers(text):
    """Return the numbers that stand alone in a text, each as a range of the values that are rounded to the number."""
    found = re.findall(r"(?<![\w.,])\d[\d,]*(?:\.\d+)?", text)
    return [
        pytest.approx(float(number.replace(",", "")), abs=0.501 * 10 ** -len(number.partition(".")[2]))
        for number in found
    ]


def axis_end(figure):
    """Return the highest label on the vertical axis of a figure's first drawing."""
    labels = (text for text in figure.all("svg")[0].all("text") if text.attributes.get("text-anchor") == "end")
    return max(float(label.text.replace(",", "")) for label in labels if re.fullmatch(r"[\d,.]+", label.text))


def peak(requests, member):
    """Return the busiest second's number of requests, and that second."""
    ((second, count),) = Counter(request[member] // 10**9 for request in requests).most_common(1)
    return count, second


def percent_of(requests, has_property):
    return 100 * sum(map(has_property, requests)) / len(requests)


def is_granted(request):
    return request["answer"]["type"] == "ok"


@pytest.fixture(scope="module", params=[1, pytest.param(2, marks=pytest.mark.nightly)])
def run(request, tmp_path_factory):
    return Run(tmp_path_factory.mktemp("pictures"), request.param)


def test_captions_have_the_figures_of_the_history(run):
    reserving = run.reserving
    slowest_ms = percentile(reserving, 100)
    accepted = percent_of(reserving, is_granted)
    taken = [request for request in reserving if request["answer"].get("error") == "window-taken"]
    expected = {
        "Requests per second": [peak(run.requests, "time_ns")[0]],
        "Latency by operation": [percentile(reserving, 50), percentile(reserving, 99), slowest_ms],
        "Heatmap": [slowest_ms],
        "Slowest requests": [percentile(run.requests, 100)],
        "Faults of the scenario": [1],
        "Booking requests over time": [*peak(reserving, "intended_ns"), accepted],
        "Most contended points": [max(Counter(request["point"] for request in taken).values())],
    }
    assert {title: numbers(title_of(run.figure(title))) for title in expected} == expected
    assert numbers(title_of(run.figure("Outcomes of reserve")))[0] == accepted
    assert numbers(title_of(run.figure("Refusals of taken windows")))[1] == len(taken)


def test_axes_end_a_little_above_the_largest_value(run):
    largest = {
        "Requests per second": peak(run.requests, "time_ns")[0],
        "Booking requests over time": peak(run.reserving, "intended_ns")[0],
        "Latency of all requests": max(
            column["p99_ms"] for column in run.report["requests"]["latency_over_time"]["columns"]
        ),
        "Latency over time": max(column["p99_ms"] for column in run.report["latency_over_time"]["columns"]),
        "Tail latency": percentile(run.requests, 100),
    }
    for title, value in largest.items():
        assert value <= axis_end(run.figure(title)) <= 2.5 * value, title


def test_a_drawing_that_names_its_largest_value_has_room_for_it(run):
    labels = {
        figure.all("svg")[0].attributes["aria-label"]: figure for figure in run.page.all("figure") if figure.all("svg")
    }
    named = {
        label: found[1] for label in labels if (found := re.search(r"(?:highest value is|peak) ([\d,.]*\d)", label))
    }
    assert len(named) >= 4
    for label, value in named.items():
        assert float(value) <= axis_end(labels[label]) <= 2.5 * max(1, float(value)), label


def test_each_column_of_the_latency_chart_has_the_requests_of_its_time(run):
    step_ns = run.report["requests"]["latency_over_time"]["column_s"] * 10**9
    columns = run.figure("Latency of all requests").all("svg")[0].all("rect")
    tooltips = [column.text.rpartition(": ")[2] for column in columns if column.attributes["class"] == "point-at"]
    during_load = [request for request in run.requests if request["intended_ns"] < LOAD_S * 1e9]
    steps = sorted({request["intended_ns"] // step_ns for request in during_load})
    for step, tooltip in zip(steps, tooltips, strict=True):
        due = [request for request in during_load if request["intended_ns"] // step_ns == step]
        assert numbers(tooltip) == [*(percentile(due, percent) for percent in (50, 95, 99)), len(due)]


def test_a_race_is_drawn_within_the_times_of_its_requests(run):
    races = [diagram for diagram in run.report["diagrams"] if diagram["kind"] == "race"]
    assert max(numbers(race["title"])[0].expected for race in races) >= 100
    for race in races:
        figure = run.figure(race["title"])
        drivers = dict(re.findall(r"([A-E]) \((\S+)\) asks", figure.text))
        steps = [item.text for item in figure.all("ol")[0].all("li")]
        for letter, driver in drivers.items():
            own = (request for request in run.reserving if request["value"]["driver_id"] == driver)
            asked = min(own, key=lambda request: abs(request["time_ns"] / 1e9 - race["at_s"]))
            first, *_, last = (numbers(step)[0] for step in steps if re.search(rf"(: |, ){letter}[ ,](?!has)", step))
            assert first == asked["time_ns"] / 1e6 - race["at_s"] * 1e3
            assert last.expected - last.tolerance <= asked["answer"]["time_ns"] / 1e6 - race["at_s"] * 1e3


def test_the_first_double_booking_is_the_earliest_of_the_control_run(run):
    crowds = [request for request in run.control_requests if request["class"] == "crowd" and request["f"] == "reserve"]
    winners = combinations(filter(is_granted, crowds), 2)
    first_s = min(one["time_ns"] for one, other in winners if one["value"]["crowd"] == other["value"]["crowd"]) / 1e9
    assert run.report["control"]["diagram"]["at_s"] <= first_s
    assert (
        numbers(run.figure("The first double booking").all("p")[0].text)[0] == run.report["control"]["diagram"]["at_s"]
    )
