"""``recarga explain`` tells the story of a reservation, a driver or a request."""

import json
import re
import shutil
import warnings

import pytest

import recarga as api
from sim.report.files import read_report
from tests.sim.cli.commands import recarga

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    scenario = {
        "name": "race",
        "time": {"duration_s": 30},
        "network": {"nodes": 3, "points_per_node": 2},
        "fleet": {"vehicles": 3, "crowds": [{"drivers": 30, "point": "server1.p1", "at_s": 1, "every_s": 10}]},
    }
    path = tmp_path_factory.mktemp("explain") / "run"
    with warnings.catch_warnings(action="ignore"):
        api.run(scenario).save(path)
    return path


def responses(folder, kind):
    lines = map(json.loads, (folder / "history.jsonl").read_text().splitlines())
    return [line for line in lines if (line["f"], line["type"], line.get("class")) == ("reserve", kind, "crowd")]


def test_a_reservation_is_followed_to_the_other_nodes_views(folder):
    won = responses(folder, "ok")[0]
    for wanted_id in (won["value"]["id"], won["value"]["driver_id"], won["key"]):
        said = recarga("explain", folder, wanted_id)
        assert said.code == 0
        assert re.search(r"asks.*enters the mailbox.*gets the window.*On disk.*the view of", said.out, re.DOTALL)
        assert set(re.findall(r"the view of (\w+) knows", said.out)) == {"server2", "server3"}
        assert "the view of server3" in (folder / "explain.html").read_text()


def test_a_cancellation_names_its_driver_and_belongs_to_the_drivers_story(folder):
    driver_id = responses(folder, "ok")[0]["value"]["driver_id"]
    assert f"{driver_id} asks to cancel" in recarga("explain", folder, driver_id).out


def test_a_refusal_names_the_booking_that_won_and_the_requests_ahead(folder):
    lost = max(responses(folder, "fail"), key=lambda line: line["way_us"][0])
    (won,) = (line["value"] for line in responses(folder, "ok") if line["witness"] == lost["witness"])
    said = recarga("explain", folder, lost["key"]).out
    assert f"{won['id']} of {won['driver_id']}" in said
    assert 0 < int(re.search(r"waits behind (\d+) request", said)[1]) < 30


def test_the_report_follows_its_race_to_the_views_and_names_its_slowest_requests(folder):
    report = read_report(folder)
    assert sum(step.label == "gossip" for step in report.diagrams[0].steps) == 2
    assert len({slow.id for slow in report.slowest}) == 10
    for slow in (report.slowest[0], report.slowest[-1]):
        assert slow.id in (folder / "report.html").read_text()
        assert f"Request {slow.id}:" in recarga("explain", folder, slow.id).out


def test_a_read_has_a_story_too(folder):
    lines = map(json.loads, (folder / "history.jsonl").read_text().splitlines())
    index = next(line["index"] for line in lines if line["f"] == "read")
    assert "was accepted" in recarga("explain", folder, f"request-{index}").out


def test_an_unknown_id_gets_examples_that_work(folder, tmp_path):
    said = recarga("explain", folder, "nobody")
    assert said.code != 0
    examples = re.search(r"such as (\S+), (\S+) or (\S+)\. ", said.err).groups()
    assert [recarga("explain", folder, example).code for example in examples] == [0, 0, 0]
    assert "not a run folder" in recarga("explain", tmp_path, "nobody").err


def test_a_drivers_name_stays_text_and_an_older_run_says_what_is_missing(folder, tmp_path):
    copy = shutil.copytree(folder, tmp_path / "run")
    (copy / "versions.jsonl").unlink()
    name = responses(folder, "ok")[0]["value"]["driver_id"]
    history = copy / "history.jsonl"
    history.write_text(history.read_text().replace(f'"{name}"', r'"<b>\u001b[2J"'))
    said = recarga("explain", copy, "<b>\x1b[2J")
    page = (copy / "explain.html").read_text()
    assert "has a hole" in said.out
    assert "&lt;b&gt;" in page
    assert "<b>" not in page
    assert "\x1b" not in page + said.out


def test_a_trip_and_every_id_in_its_story_can_be_explained(tmp_path):
    changes = ("fleet.vehicles=4", "time.duration_s=600", "time.drain_s=0", "fleet.arrivals=[{from_s: 0, weight: 1}]")
    options = (word for change in (*changes, "faults=[]", "slo=[]") for word in ("--set", change))
    recarga("run", "trips", *options, "--out", tmp_path / "run")
    lines = map(json.loads, (tmp_path / "run" / "history.jsonl").read_text().splitlines())
    trip = next(line for line in lines if (line["f"], line["type"]) == ("trip", "ok"))
    said = recarga("explain", tmp_path / "run", trip["key"]).out
    assert said.startswith(f"Request {trip['key']}: {trip['value']['driver_id']} asks for a trip")
    point = re.search(r"Stop 1: (\S+) holds its window", said)[1]
    for wanted_id in (point, trip["trip"], trip["value"]["stops"][0]["id"]):
        assert f"Request {trip['key']}:" in recarga("explain", tmp_path / "run", wanted_id).out
