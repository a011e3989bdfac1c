"""The readable timeline of a failing run: requests, faults and responses up to the failure, and the disk's contents."""

from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path

from sim.audit.violation_story import members_text, version_text
from sim.errors import LaboratoryError
from sim.records.history import Json, read_history
from sim.scenario.faults import traits_of
from sim.studies.explore.outcome import ReportedViolation, SeedOutcome, Signature


def readable_lines(history: Path) -> list[Json]:
    """Return the records of a history up to the first unreadable line. An error may have truncated the file."""
    lines: list[Json] = []
    with suppress(LaboratoryError):
        lines.extend(read_history(history))  # keeps what was read before an error
    return lines


FAULTS_SHOWN_MAX = 40
"""Maximum number of lines about faults in a timeline; earlier lines are left out. A shrunk run has a handful."""
_FEW_FAULT_LINES = 15
"""Number of lines about faults up to which all are shown, because the few faults that shrinking leaves are all needed."""
REQUESTS_SHOWN_MAX = 40
"""Maximum number of lines about a point's requests in a timeline.

With more lines, only the violation's evidence is shown.
"""
_LAST_LINES = 20
"""Number of history lines shown before an exception."""


def failure_story(outcome: SeedOutcome, signature: Signature, history: Path) -> list[str]:
    """Return the timeline of a failure: the violation, the events in order, and the disk's contents."""
    lines = readable_lines(history)
    broken = next(
        (violation for violation in outcome.violations if (violation.promise, violation.check) == signature), None
    )
    if broken is not None:
        return list(_violation(broken, lines))
    assert outcome.mistake is not None
    return [
        f"{outcome.mistake.kind}: {outcome.mistake.text}",
        *([f"  in {outcome.mistake.place}"] if outcome.mistake.place else []),
        "what happened before it:",
        *(_line(line) for line in lines[-_LAST_LINES:] if line["process"] != "run" or _is_process_end(line)),
    ]


def _violation(broken: ReportedViolation, lines: list[Json]) -> Iterator[str]:
    """Yield the timeline of a violation: the evidence, the requests to the point, and the faults of the involved
    nodes.
    """
    shown = {index for index in broken.history if index < len(lines)}
    if broken.check == "superseded-acted":
        shown.update([line["index"] for line in lines if line["f"] == "superseded"][:1])
    around = [line["index"] for line in lines if broken.point is not None and _is_about(line, broken.point)]
    if len(shown.union(around)) <= REQUESTS_SHOWN_MAX:
        shown.update(around)
    # After the last request or fault, processes end only because the run is over.
    until = max(shown or [line["index"] for line in lines if line["process"] != "run"], default=0)
    faults = [line["index"] for line in lines[: until + 1] if line["process"] == "nemesis" or _is_process_end(line)]
    faults = _relevant_faults(lines, faults, _nodes_in(broken, lines, shown))
    injected = [line["index"] for line in lines if line["process"] == "nemesis"]
    if len(injected) <= _FEW_FAULT_LINES:
        shown.update(injected)
    yield f"{broken.promise} {broken.check}: {broken.message}"
    if len(faults) > FAULTS_SHOWN_MAX:
        yield f"  ({len(faults) - FAULTS_SHOWN_MAX} earlier lines about faults are left out)"
    for index in sorted(shown | set(faults[-FAULTS_SHOWN_MAX:])):
        yield _line(lines[index])
    disk = [text for text in broken.story[1:] if not text.startswith("  history")]
    if disk:
        yield "what the disk holds:"
        yield from disk


def _is_about(line: Json, point: str) -> bool:
    """Whether a record is a vehicle's request to the point, or the response."""
    return bool(line.get("point") == point and line.get("vehicle", -1) >= 0)


def _is_process_end(line: Json) -> bool:
    """Whether a record marks the end of a node's process. Before the end of the run, such a process was killed."""
    return bool(line["process"] == "run" and line["f"] == "gauges")


def _nodes_in(broken: ReportedViolation, lines: list[Json], shown: Iterable[int]) -> set[str]:
    """Return the involved nodes: the point's owner, and the receivers of the shown requests."""
    nodes = {str(lines[index].get("node")) for index in shown}
    return nodes | ({broken.point.partition(".")[0]} if broken.point else set())


def _relevant_faults(lines: list[Json], faults: list[int], nodes: set[str]) -> list[int]:
    """Return the faults of the involved nodes, of the broker and of the network."""
    return [index for index in faults if lines[index].get("node") is None or lines[index]["node"] in nodes]


def _line(line: Json) -> str:
    when = f"  {line['time_ns'] / 1e9:12.6f} s: "
    if line["process"] == "nemesis":
        return when + _fault(line)
    if _is_process_end(line):
        return f"{when}{line.get('node')}'s process ends: what is not on its disk is lost"
    if line["f"] == "superseded":
        return f"{when}the old process of {line['node']} {line['value']['what']}"
    who = f"vehicle {line['vehicle']}" if line.get("vehicle", -1) >= 0 else "an observer"
    found = line.get("value")
    value = found if isinstance(found, dict) else {}
    if line["type"] == "invoke":
        about = f" of {line['point']}" if line.get("point") else ""
        key = f" (key {line['key']})" if line.get("key") else ""
        return (
            f"{when}{who} sends to {line.get('node', 'a node')}: {line['f']}{about} {members_text(value)}".rstrip()
            + key
        )
    if line["type"] == "info":
        return f"{when}{who} doesn't learn the outcome ({line.get('error', 'no response')})"
    refused = f", {line['error']}" if line.get("error") else ""
    version = f", version {version_text(line['witness'])}" if line.get("witness") else ""
    response = f"{who} gets {line['type']}{refused}: {members_text(value)}".rstrip(": ")
    return f"{when}{response}{version}"


def _fault(line: Json) -> str:
    value = dict(line.get("value") or {})
    state = value.pop("state", "broken")
    words = "gets SIGTERM" if value.pop("graceful", False) else traits_of(line["f"]).story
    node = line.get("node")
    if state != "broken":
        return f"{line['f']}{f' of {node}' if node else ''}: {state}"
    details = members_text(value)
    return f"{f'{node} ' if node else ''}{words}" + (f" ({details})" if details else "")
