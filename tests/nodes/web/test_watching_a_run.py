"""``recarga run --watch`` in a browser: a node is killed by its button, and the fault can be played again."""

import json

import pytest

from tests.sim.cli.commands import command, recarga

pytestmark = [pytest.mark.system, pytest.mark.long]

CHANGES = ("faults=[]", "slo=[]", "time.scale=8", "generator.late_ms_p99_max=60000")


def faults_in(folder):
    faults = json.loads((folder / "report.json").read_bytes())["faults"]
    return [(fault["kind"], fault["node"], fault["for_s"]) for fault in faults]


def test_a_node_that_is_killed_by_hand_is_in_the_report_and_in_a_virtual_run(chromium, tmp_path):
    options = [word for change in CHANGES for word in ("--set", change)]
    page = chromium.new_page()
    page.set_default_timeout(120_000)
    errors = []
    page.on("pageerror", lambda error: errors.append(str(error)))
    with command(tmp_path, "run", "contention", "--mode", "local", "--watch", "--out", "live", *options) as running:
        page.goto(running.wait_for_line("Watch: ").split()[1])
        docs_url = running.wait_for_line("server2: ").split()[1]
        assert page.get_by_role("link", name="server2").get_attribute("href") == docs_url
        page.get_by_text("drivers raced for").first.wait_for()
        page.get_by_label("Node or broker").select_option("server2")
        page.get_by_role("button", name="Kill").dblclick()
        page.get_by_text("server2 is up again.").wait_for()
        page.reload()
        page.get_by_text("server2 was killed.").wait_for()
        page.get_by_text(" left.").wait_for()
        page.get_by_role("button", name="End the run").click()
        said = running.end()
    assert (said.code, said.err) == (3, ""), said.out
    assert page.inner_text(".verdict").startswith("INVALID: ")
    assert page.locator("td[data-state]").all_inner_texts() == ["up", "up"]
    report = json.loads((tmp_path / "live/report.json").read_bytes())
    requests = sum(kind["total"]["offered"] for kind in report["operations"].values())
    assert page.locator(".watch-totals dd").first.inner_text() == f"{requests:,}"
    page.get_by_role("link", name="Open the report").click()
    page.get_by_role("heading", name="Replay").click()
    page.get_by_text("server2 is dead.").wait_for()
    assert "ended by hand" in page.inner_text(".load")
    assert errors == []

    assert recarga("run", tmp_path / "live/scenario.yaml", "--out", tmp_path / "again").code == 0
    assert faults_in(tmp_path / "live") == faults_in(tmp_path / "again") == [("crash", "server2", 40)]
