"""The tutorials work as they are written: their ``sh`` blocks run, and print what the ``text`` blocks show."""

import csv
import re
import shlex
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.sim.cli.commands import command, free_ports, recarga
from tests.support.manual import blocks, missing
from tests.support.waiting import wait_until

_ABOUT_SERVERS = ("test_your_server.md", "teste_seu_servidor.md")
_BILL = "server1.b128"


def steps(name: str) -> Iterator[tuple[str, str]]:
    """Yield each block of commands, with the output that the page shows for it."""
    found = blocks(name)
    for (kind, commands), (next_kind, shown) in zip(found, [*found[1:], ("", "")], strict=True):
        if kind == "sh":
            yield commands, shown if next_kind == "text" else ""


@pytest.fixture(autouse=True)
def _terminal(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("COLUMNS", "120")
    monkeypatch.setenv("RECARGA_LANGUAGE", "en")


def run(commands: str) -> str:
    """Run a block and return its output. Recarga runs in this process, because its imports take longer than most commands."""
    if not commands.startswith("recarga "):
        return subprocess.run(["bash", "-ec", commands], check=True, capture_output=True, text=True).stdout
    printed = ""
    for line in commands.replace("\\\n", "").splitlines():
        said = recarga(*shlex.split(line)[1:])
        assert said.code == (99 if "FAIL: " in said.out or "exit code 99" in said.out else 0), (line, said.err)
        printed += said.out + said.err
    return printed


def follow(commands: str, shown: str) -> str:
    printed = run(commands)
    assert missing(shown, printed) == [], printed
    return printed


def test_the_translation_has_the_same_commands_and_output() -> None:
    assert blocks("encontre_uma_corrida.md") == blocks("find_a_race.md")
    english, portuguese = ({commands for commands, _ in steps(name)} for name in _ABOUT_SERVERS)
    assert portuguese == english


def test_output_that_is_gone_is_found() -> None:
    assert missing("PASS: 5 of 1,200 … charged\nno overlap", "PASS:  7 of 9 cars charged") == ["no overlap"]


@pytest.mark.slow
def test_the_readmes_scenario_passes_with_races_and_a_crash() -> None:
    [scenario] = [text for kind, text in blocks("../../README.md") if kind == "yaml"]
    Path("rush.yaml").write_text(scenario)
    printed = follow("recarga run rush.yaml", "0 double bookings (in 20 races)\nF1 crash of server1")
    assert "Promises kept: P1, P2, " in printed
    assert "WARNING" not in printed


@pytest.mark.long
def test_find_a_race() -> None:
    *race, (capacity, shown) = steps("find_a_race.md")
    for step in race:
        follow(*step)
    assert "How P1 was broken" in Path("runs/none/report.html").read_text("utf-8")
    # The whole search takes a minute; this is its first step.
    follow(f"{capacity.strip()} --max-rate 25", "\n".join(shown.splitlines()[:3]))


@pytest.mark.long
def test_plan_a_site() -> None:
    init, day, (chargers, shown_chargers), (connection, shown_connection) = steps("plan_a_site.md")
    follow(*init)
    [excerpt] = [text for kind, text in blocks("plan_a_site.md") if kind == "yaml"]
    assert missing(excerpt, Path("my_site.yaml").read_text("utf-8")) == []
    follow(*day)
    assert "From 7 chargers on" in follow(f"{chargers.strip()} --workers 1 --keep-reports none", shown_chargers)
    follow(f"{connection.strip()} --workers 1 --keep-reports none --replications 3", shown_connection)


@pytest.mark.long
@pytest.mark.system
def test_run_a_company(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    port = free_ports(3)
    monkeypatch.setenv("RECARGA_NODES", f"http://127.0.0.1:{port}")
    (start, greeting), *rest = steps("run_a_company.md")
    assert start == "make network\n"
    first_terminal = tmp_path / "first"
    bill = _BILL
    first_terminal.mkdir()

    def bills() -> list[str]:
        return re.findall(r"server1\.b\d+", run("recarga bills list --driver bia"))

    with command(first_terminal, "up", "--port", str(port), "--no-history") as network:
        network.wait_for_line("Ctrl-C stops everything")
        for commands, shown in rest:
            follow(commands.replace(":9001", f":{port}").replace(_BILL, bill), shown)
            if commands.startswith("recarga charger"):
                wait_until(bills)
                [bill] = bills()
        network.process.send_signal(signal.SIGINT)
        assert missing(greeting, network.end().out) == []
    with Path("bia.csv").open(encoding="utf-8-sig") as file:
        credit, new, first = sorted(csv.DictReader(file), key=lambda row: float(row["gross"]))
    price = 2.00 * float(first["energy_kwh"])  # a busy machine stops the fast station some Wh late
    amounts = [float(row["gross"]) for row in (first, credit, new)]
    assert amounts == pytest.approx([price + 1.50, -price - 1.50, price], abs=0.006)
