"""``recarga run --watch`` in a browser: the buttons, the verdict, and the command that plays the faults again."""

import json
import re
import shlex
import signal
from pathlib import Path

import pytest

from tests.sim.cli.commands import command, free_ports, recarga

pytestmark = [pytest.mark.system, pytest.mark.long]

PATIENT = "generator.late_ms_p99_max=60000"
PLANNED = (
    "faults=[{kind: crash, node: server2, at_s: 120, for_s: 8}, {kind: crash, node: server1, at_s: 1700, for_s: 8}]"
)
"""The first crash is due 15 s after the start, during the pause. The run is ended before the second."""
HUNG = ("faults=[{kind: pause, node: server1, at_s: 16, for_s: 600}]", "time.scale=8", "fleet.vehicles=2000")


def overrides(*changes):
    return [word for change in changes for word in ("--set", change)]


def report_in(folder):
    return json.loads((folder / "report.json").read_bytes())


def faults_in(folder):
    return [(fault["kind"], fault["node"], fault["for_s"]) for fault in report_in(folder)["faults"]]


def words_of(locator):
    return " ".join(locator.inner_text().split())


@pytest.fixture
def page(chromium):
    context = chromium.new_context()
    context.set_default_timeout(120_000)
    errors = []
    context.on("weberror", lambda error: errors.append(str(error.error)))
    yield context.new_page()
    context.close()
    assert errors == []


def press(page, name):
    """Press a button, and return the order as the server's response lists it."""
    with page.expect_response(lambda response: response.request.method == "POST") as posted:
        page.get_by_role("button", name=name).click()
    return posted.value.json()["orders"][-1]


def break_by_hand(page):
    """Pause server2 across its planned crash, try to kill server2 meanwhile, and kill server1 afterwards."""
    page.get_by_label("Node or broker").select_option("server2")
    page.get_by_label("Duration of the fault").select_option("15")
    assert press(page, "Pause")["state"] == "accepted"
    page.get_by_text("Paused server2.").wait_for()
    page.get_by_text("Under way: pause of server2 (by hand).").wait_for()
    assert press(page, "Kill")["state"] == "accepted"
    page.get_by_text(re.compile(r"Didn't kill server2 at [\d:]{8}: the pause of server2 is still under way")).wait_for()
    page.get_by_text("server2 is up again.").wait_for()
    page.get_by_text("Under way:").wait_for(state="detached")
    page.get_by_label("Node or broker").select_option("server1")
    page.get_by_label("Duration of the fault").select_option("5")
    page.get_by_role("button", name="Kill").dblclick()
    page.get_by_text(re.compile(r"Killed server1. Didn't kill server1 at [\d:]{8}: the crash of server1")).wait_for()


def test_faults_by_hand_are_answered_reported_and_played_again(page, tmp_path):
    options = overrides(PLANNED, "slo=[races > 0, errors == 0, served_share > 1 %]", "time.scale=8", PATIENT)
    with command(tmp_path, "run", "contention", "--mode", "local", "--watch", "--out", "live", *options) as running:
        page.goto(running.wait_for_line("Watch: ").split()[1])
        docs_url = running.wait_for_line("server2: ").split()[1]
        assert page.get_by_role("link", name="server2").get_attribute("href") == docs_url
        page.locator(".watch-totals dd").first.wait_for()
        break_by_hand(page)
        page.reload()
        page.get_by_text("Killed server1.").wait_for()
        press(page, "End the run")
        page.get_by_text("Ended the run.").wait_for()
        assert page.locator("button:enabled").count() == 0
        said = running.end()
    assert (said.code, said.err) == (99, ""), said.out
    assert page.locator("td[data-state]").all_inner_texts() == ["up", "up"]
    report = report_in(tmp_path / "live")
    tallies = [kind["total"] for kind in report["operations"].values()]
    assert page.locator(".watch-totals dd").first.inner_text() == f"{sum(tally['offered'] for tally in tallies):,}"
    assert [(limit["verdict"], limit["reached"]) for limit in report["slo"]] == [
        ("PASS", True),
        ("FAIL", True),
        ("NO DATA", False),
    ]
    assert "proves nothing" not in report["explanation"]

    assert str(tmp_path / "live/report.html") in page.inner_text(".watch-status")
    with page.context.expect_page() as opened:
        page.get_by_role("link", name="Open the report").click()
    tab = opened.value
    tab.wait_for_load_state()
    tab.reload()
    assert tab.locator("a[href]:not([href^='#'])").count() == 0, "the copy has no folder"
    assert "promises.csv" in tab.text_content("body")
    assert str(tmp_path / "live/tables") in page.inner_text(".watch-status")
    reasons = words_of(tab.locator("aside.verdict .why").first)
    assert words_of(page.locator(".verdict")) == f"FAIL: {reasons}"
    assert said.out.splitlines()[-1] == f"FAIL: contention: {reasons}"
    assert "ended by hand" in tab.inner_text(".load")
    assert "pause of server2 (by hand)" in tab.inner_text(".load")
    assert [fault["by_hand"] for fault in report["faults"]] == [True, False, True]
    tab.get_by_role("heading", name="Replay").click()
    tab.get_by_text("server2 is paused.").wait_for()

    again = shlex.split(tab.text_content(".again .command"))
    assert again == ["recarga", "run", "live/scenario.yaml", "--mode", "local"]
    assert recarga("run", tmp_path / again[2], "--out", tmp_path / "again").code == 99
    happened = [("pause", "server2", 120), ("crash", "server2", 8), ("crash", "server1", 40)]
    assert faults_in(tmp_path / "live") == faults_in(tmp_path / "again") == happened
    repeated = report_in(tmp_path / "again")["faults"]
    for live, virtual in zip(report["faults"], repeated, strict=True):
        assert virtual["broken"]["civil_ms"] == pytest.approx(live["broken"]["civil_ms"], abs=2)
    assert repeated[0]["mended"]["at_s"] <= repeated[1]["broken"]["at_s"]


def test_after_ctrl_c_the_last_frame_has_the_reports_figures(page, tmp_path):
    """The pause keeps requests under way, which the report leaves out."""
    with command(
        tmp_path, "run", "contention", "--mode", "local", "--watch", "--out", "live", *overrides(*HUNG)
    ) as running:
        page.goto(running.wait_for_line("Watch: ").split()[1])
        page.get_by_text("Under way: pause of server1").wait_for()
        requests = page.locator(".watch-totals dd").first
        for _ in range(3):
            requests.filter(has_not_text=re.compile(f"^{requests.inner_text()}$")).wait_for()
        running.process.send_signal(signal.SIGINT)
        page.get_by_role("link", name="Open the report").wait_for()
        assert running.end().code == 1
    report = report_in(tmp_path / "live")
    tallies = [kind["total"] for kind in report["operations"].values()]
    offered = sum(tally["offered"] for tally in tallies)
    errors = sum(tally["unavailable"] + tally["unknown"] for tally in tallies)
    shown = page.locator(".watch-totals dd").all_inner_texts()[:3]
    assert shown == [f"{figure:,}" for figure in (offered, errors, report["races"]["count"])]


def test_a_run_on_running_nodes_can_be_watched_and_ended_but_breaks_nothing(page, tmp_path):
    options = overrides("time.duration_s=200", "fleet.vehicles=2000", "network.nodes=[server1]", "slo=[]", PATIENT)
    (tmp_path / "node").mkdir()
    port = free_ports(1)
    url = f"http://127.0.0.1:{port}"
    points = Path(__file__).parents[3] / "data/server1.yaml"
    with command(tmp_path / "node", "node", "--id", "server1", "--points", points, "--port", str(port)) as node:
        node.wait_for_line("is ready")
        with command(tmp_path, "run", "remote_rush", "--target", url, "--watch", "--out", "live", *options) as running:
            page.goto(running.wait_for_line("Watch: ").split()[1])
            page.locator(".watch-totals dd").first.wait_for()
            assert page.get_by_role("button").all_inner_texts() == ["End the run"]
            press(page, "End the run")
            said = running.end()
    assert said.code == 3, said.out + said.err
    assert page.inner_text(".verdict").startswith("INVALID: The run proves nothing: it was ended by hand")
    assert report_in(tmp_path / "live")["run"]["command"].startswith("recarga run remote_rush ")
