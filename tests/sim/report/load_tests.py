"""Plays small load tests, and recounts their histories without the laboratory's code."""

import html
import json
import re
from math import ceil

from junitparser import JUnitXml

from tests.sim.cli.commands import recarga


def play(folder, duration_s, *options, **sections):
    """Return the terminal's text and ``report.json`` of a load test with short visits."""
    scenario = {
        "name": "load",
        "extends": "short_visits",
        "time": {"duration_s": f"{duration_s}s"},
        "network": {"points_per_node": 40},
    }
    folder.with_suffix(".yaml").write_text(json.dumps(scenario | sections))
    said = recarga("run", folder.with_suffix(".yaml"), "--out", folder, *options)
    return said.out + said.err, json.loads((folder / "report.json").read_text())


def history(folder):
    return [json.loads(line) for line in (folder / "history.jsonl").read_text().splitlines()]


def recount(folder, duration_s):
    """Return the vehicles' requests that were due before the end. The history's own mark of tidying isn't used."""
    sent = {}
    requests = []
    for line in history(folder):
        if line["type"] == "invoke" and line["vehicle"] >= 0 and line["intended_ns"] < duration_s * 1e9:
            sent[line["process"]] = line
        elif invoke := sent.pop(line["process"], None):
            is_error = line["type"] == "info" or line.get("status", 500) >= 429
            latency_ms = (line["time_ns"] - invoke["intended_ns"]) / 1e6
            requests.append(
                invoke | {"result": "error" if is_error else line["type"], "ms": latency_ms, "done_ns": line["time_ns"]}
            )
    return requests


def percentile(requests, percent):
    return sorted(request["ms"] for request in requests)[ceil(len(requests) * percent / 100) - 1]


def plain(text):
    return " ".join(html.unescape(re.sub(r"</?[a-z][^>]*>|\|", " ", text)).split())


def cases_of(folder):
    (suite,) = JUnitXml.fromfile(str(folder / "junit.xml"))
    return {case.name: case for case in suite}
