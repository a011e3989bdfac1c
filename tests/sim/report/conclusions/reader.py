"""Reads a run's files with the standard library alone, so that no mistake of the laboratory's measures is shared."""

import csv
import html
import json
import re
import sqlite3
from collections.abc import Iterable
from contextlib import closing
from dataclasses import dataclass
from math import ceil, inf
from pathlib import Path
from typing import Any

Json = dict[str, Any]
GOT_A_CHARGER = ("served", "canceled", "no_show")
_UNITS_MS = {"ms": 1, "s": 1_000, "min": 60_000, "h": 3_600_000}
TIME = r"[\d.,]+ (?:ms|s|min|h)(?: \d+ (?:s|min))?"


@dataclass(frozen=True)
class Attempt:
    """A request of the history with its completion, which is empty if the request never ended."""

    sent: Json
    done: Json

    @property
    def id(self) -> str:
        return self.sent.get("key") or f"request-{self.sent['index']}"

    @property
    def asked(self) -> Json:
        return self.sent.get("value") or {}

    @property
    def sent_s(self) -> float:
        return self.sent["time_ns"] / 1e9

    @property
    def is_decided(self) -> bool:
        status = self.done.get("status", 500)
        is_abandoned = self.done.get("error") == "request-abandoned"
        return self.done.get("type") in ("ok", "fail") and status != 429 and status < 500 and not is_abandoned

    @property
    def owner(self) -> str:
        return (self.sent.get("point") or self.sent["node"]).partition(".")[0]

    @property
    def is_load(self) -> bool:
        return "tidying" not in self.sent and self.sent.get("class") not in ("watcher", "reader", "aftermath")

    @property
    def ranked_ms(self) -> float:
        """The latency from the time of sending. An attempt without a decision ranks as the slowest."""
        return (self.done["time_ns"] - self.sent["time_ns"]) / 1e6 if self.is_decided else inf


class Played:
    """The records of one run, and the words of its summary and its page."""

    def __init__(self, folder: Path, said: str = "") -> None:
        self.folder = folder
        self.lines = json_lines(folder / "history.jsonl")
        self.attempts = _attempts(self.lines)
        self.load = [attempt for attempt in self.attempts if attempt.is_load]
        self.faults = [line for line in self.lines if line["process"] == "nemesis"]
        fates = (line for line in self.lines if line["f"] == "fate")
        self.fates = [line for line in fates if line["value"]["fate"] != "looked" and "books_only" not in line["value"]]
        self.start_ms = self.lines[0]["value"]["civil_start_ms"]
        with (folder / "tables" / "steps.csv").open() as file:
            self.steps_s = [float(row["from_s"]) for row in csv.DictReader(file)]
        self.said = said
        self.page = page_text(folder / "report.html")

    def find(self, pattern: str) -> list[re.Match[str]]:
        """Return the matches in the summary and on the page."""
        return list(re.finditer(pattern, f"{self.said}\n{self.page}"))

    def waits_s(self, until_s: float = inf) -> list[float]:
        """Return the waiting times of the drivers who decided to charge before a moment, and charged."""
        return [max(0, visit["waited_s"]) for visit in self.visits(until_s) if visit["fate"] == "served"]

    def visits(self, until_s: float = inf) -> list[Json]:
        return [line["value"] for line in self.fates if line["value"]["decided_ms"] - self.start_ms < 1000 * until_s]

    def rows(self, node: str, query: str, *parameters: object) -> list[Any]:
        with closing(sqlite3.connect(f"{(self.folder / 'nodes' / node).as_uri()}.db?mode=ro", uri=True)) as database:
            return database.execute(query, parameters).fetchall()


def json_lines(path: Path) -> list[Json]:
    return [json.loads(line) for line in path.read_text().splitlines()]


def page_text(path: Path) -> str:
    """Return the words of a page on one line, with plain spaces and apostrophes."""
    markup = re.sub(r"<(script|style)\b.*?</\1>|<[^>]+>", " ", path.read_text(), flags=re.DOTALL)
    return " ".join(html.unescape(markup).replace("\N{RIGHT SINGLE QUOTATION MARK}", "'").split())


def _attempts(lines: list[Json]) -> list[Attempt]:
    attempts = []
    under_way: dict[tuple[object, ...], Attempt] = {}
    for line in lines:
        identity = line["process"], line["f"], line.get("point"), line.get("key")
        if line["type"] == "invoke":
            attempts.append(Attempt(line, {}))
            under_way[identity] = attempts[-1]
        elif identity in under_way:
            under_way.pop(identity).done.update(line)
    return attempts


def rank(values: Iterable[float], share: float) -> float:
    """Return a percentile by nearest rank."""
    ordered = sorted(values)
    return ordered[max(0, ceil(round(share * len(ordered), 9)) - 1)]


def number(text: str) -> float:
    return float(text.replace(",", ""))


def time_ms(text: str) -> float:
    """Read a time such as ``7.99 ms`` or ``4 min 4 s``."""
    return sum(number(amount) * _UNITS_MS[unit] for amount, unit in re.findall(r"([\d.,]+) (\w+)", text))


def is_shown_as(text: str, value_ms: float) -> bool:
    """Whether a time is a value as rounded to the last digit of the text."""
    amount, unit = re.findall(r"([\d.,]+) (\w+)", text)[-1]
    last_digit_ms = _UNITS_MS[unit] / 10 ** len(amount.partition(".")[2])
    return abs(time_ms(text) - value_ms) <= 0.501 * last_digit_ms
