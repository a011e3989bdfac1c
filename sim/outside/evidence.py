"""Shows a violation as a sequence diagram, and as shell commands that repeat the violation on a fresh point."""

import re
import shlex
from contextlib import suppress
from dataclasses import replace
from typing import Any

from sim.outside.checks import Check, Violation
from sim.outside.hiding import HIDDEN, SECRET_HEADER
from sim.outside.http import OWN_PROTOCOL, Exchange
from sim.outside.mqtt import METHOD
from sim.outside.record import Call, Kind, Point
from sim.report.diagram import BookedWindow, Diagram, Draft, Lane, Step
from sim.wording import count, numeral

_CALLS_MAX = 8
"""Maximum number of calls in a diagram: more lanes don't fit a phone. A point with many places has more holders."""
_READER = "?"
"""Name of the diagram's lane for reads of lists."""


def diagram_of(violation: Violation) -> Diagram:
    """Return the calls of a violation as a diagram, with the times at which the client sent and received."""
    race = violation.race
    calls = violation.calls[-_CALLS_MAX:]
    clients = sorted({call.driver or _READER for call in calls})
    targets = sorted({call.target for call in calls} | ({race.owner} if race.killed_s else set()))
    lanes = [Lane(name, is_node=False) for name in clients]
    draft = Draft(lanes + [Lane(re.sub(r".*//(127.0.0.1|localhost)?", "", url), is_node=True) for url in targets])
    if left_out := violation.calls[:-_CALLS_MAX]:
        grants = count(sum(call.is_accepted for call in left_out), "grant")
        note = Step(
            f"Not shown: {count(len(left_out), 'further request')}, with {grants}", [], "heading", is_inferred=False
        )
        draft.add(int(min(call.write.sent_s for call in calls) * 1e9), note)
    for call in calls:
        client = clients.index(call.driver or _READER)
        server = len(clients) + targets.index(call.target)
        who = call.driver or "The reader"
        asked = f"{who} sends {call.write.request}{_asked_words(call)}"
        first = draft.add(int(call.write.sent_s * 1e9), Step(asked, [client, server], "request", is_inferred=False))
        answer = call.last.answer if call.driver else _list_words(violation, call)
        outcome = call.outcome.word if call.driver else ""
        got = Step(f"{who} gets {answer}", [server, client], "response", outcome, is_inferred=False)
        if call is _breaking_call(violation):
            got = replace(got, is_violation=True)
        draft.bar("client", client, 0, first, draft.add(int(call.done_s * 1e9), got))
    if race.killed_s is not None:
        lane = len(clients) + targets.index(race.owner)
        killed = Step(f"{race.owner} is killed, and started again", [lane], "fault", is_inferred=False)
        draft.add(int(race.killed_s * 1e9), killed)
    if violation.check in (Check.CHECKED, Check.ONE_WINNER) and calls[-1].points[0].day is not None:
        draft.windows = [BookedWindow(f"{call.driver}: {call.window.words}", *call.window.value) for call in calls]
    return draft.finish("race", f"Broken: {violation.check}", violation.summary)


def _breaking_call(violation: Violation) -> Call | None:
    """Return the call whose response breaks the promise; None if no single call does."""
    return None if violation.check is Check.FAIR_REFUSAL or violation.race.restart_error else violation.calls[-1]


def _asked_words(call: Call) -> str:
    """Return the words for a booking's points and window, unless the request's address already names them."""
    if call.function not in ("reserve", "trip"):
        return ""
    first = call.points[0]
    is_named = call.function == "reserve" and first.name in call.write.request.split("/")[3:]
    words = "" if is_named else f" for {' and '.join(point.name for point in call.points)}"
    return words + ("" if first.day is None else f", from {call.window.words}")


def _list_words(violation: Violation, call: Call) -> str:
    points = [point for point in _points(violation) if point.id in (call.result or ())]
    own = [point for point in points if point.owner == call.target] or points
    return "a list with " + ", ".join(f"{point.name} {_state_word(call, point)}" for point in own)


def _state_word(call: Call, point: Point) -> str:
    shown = call.shown(point)
    if shown is None:
        return "missing"
    if point.places > 1 and len(shown) == 1:
        return f"at {shown[0]} of {point.places} places"
    return "taken" if shown[0] else "free"


def _points(violation: Violation) -> list[Point]:
    return list(dict.fromkeys(point for call in violation.calls for point in call.points))


def curl_lines(violation: Violation, wait_s: float) -> list[str]:
    """Return POSIX shell commands that repeat a violation; none if the violation needs load or a kill.

    ``wait_s`` is the time that the servers get to learn of each other's changes.
    """
    race = violation.race
    lines = []
    is_own_protocol = any(call.write.method == OWN_PROTOCOL for call in violation.calls)
    if race.kind not in (Kind.PROBE, Kind.CROWD) or is_own_protocol:
        return []

    # Create the points again under new names. Shell variables stand for their names and ids in all later commands.
    variables: dict[str, str] = {}
    for number, point in enumerate(_points(violation), 1):
        if point.creation is None:
            continue
        variables[point.name] = f"POINT{number}"
        lines.append(f"POINT{number}=recarga-$(date +%s)-$$-$RANDOM-{number}")
        creation = _command(point.creation, variables)
        if point.id == point.name:
            lines.append(f"{creation}; echo")
        else:
            variables[str(point.id)] = f"ID{number}"
            lines.append(_reading_id(creation, point.creation, point.id, f"ID{number}"))

    # A server that doesn't own a new point needs time to learn of it.
    sleep = f"sleep {numeral(wait_s, grouped=False)}"
    bookings = [call for call in violation.calls if call.function in ("reserve", "trip")]
    if variables and any(call.target != point.owner for call in bookings for point in call.points):
        lines.append(sleep)

    # Repeat the calls in their order. The crowd's go out together, in the place of its first.
    crowd = [call for call in bookings if call in race.attempts and race.kind is Kind.CROWD]
    late = [*race.rebookings, *(reading.call for reading in (*race.in_the_end, *race.recounts, *race.after_cancelling))]
    for call in violation.calls:
        if call in crowd[:1]:
            lines += _at_once(crowd, variables)
        elif call not in crowd:
            if call in late:
                lines.append(sleep)
            remark = "  # with the id of the new reservation, if it has one" if call.function == "cancel" else ""
            lines.append(_command(call, variables) + remark)
    if any(HIDDEN in line for line in lines):
        lines.insert(0, f"# Replace each {HIDDEN} by its password or token.")
    return lines


def _at_once(calls: list[Call], variables: dict[str, str]) -> list[str]:
    commands = [_command(call, variables) for call in calls]
    if len(calls) == 1 or any(len(call.exchanges) > 1 or call.last.method == METHOD for call in calls):
        return [*(f"{command} &" for command in commands), "wait"]
    # One process sends them together. Two processes start at different times, and may miss the race.
    requests = " \\\n  --next ".join(command.removeprefix("curl ") for command in commands)
    return [f"curl --parallel --parallel-immediate --no-progress-meter {requests}"]


def _reading_id(command: str, creation: Call, point_id: Any, variable: str) -> str:
    """Return a shell line that creates a point, and stores the server's id of the point in a variable."""
    with suppress(ValueError, AttributeError):
        for key, value in creation.last.json().items():
            if value == point_id and key.isidentifier() and len(creation.exchanges) == 1:
                program = f'import json, sys; print(json.load(sys.stdin)["{key}"])'
                return f"{variable}=$({command} | python3 -c {shlex.quote(program)})"
    return f"{command}; echo 'Type the id of this point:'; read -r {variable}"


def _command(call: Call, variables: dict[str, str]) -> str:
    return " && ".join(_request(call, exchange, variables) for exchange in call.exchanges)


def _request(call: Call, exchange: Exchange, variables: dict[str, str]) -> str:
    if exchange.method == METHOD:
        topics = exchange.target + exchange.path, exchange.sent_headers["Reply-To"], exchange.body or ""
        return "mosquitto_rr -V 311 -L {} -e {} -m {}".format(*(_quoted(text, variables) for text in topics))
    status = [] if call.function == "create" else [r"-w ' %{http_code}\n'"]
    words = ["curl -sg", *status, "-X", shlex.quote(exchange.method)]
    words.append(_quoted(exchange.path, variables, before=exchange.target))
    for name, value in exchange.sent_headers.items():
        if SECRET_HEADER.search(name):
            variable = re.sub(r"\W", "_", f"{name}_{call.driver}".rstrip("_")).upper()
            words += ["-H", shlex.quote(f"{name}: ") + f'"${variable}"']
        else:
            words += ["-H", _quoted(f"{name}: {value}", variables)]
    if exchange.body is not None:
        words += ["--data-raw", _quoted(exchange.body, variables)]
    return " ".join(words)


def _quoted(text: str, variables: dict[str, str], before: str = "") -> str:
    """Return text as one word for a shell, with variables in place of the names and ids of points."""
    if not variables:
        return shlex.quote(before + text)
    parts = re.split(rf"(?<![\w.-])({'|'.join(map(re.escape, variables))})(?![\w.])", text)
    parts[0] = before + parts[0]
    # The pattern has a group, so every second part is the name or id of a point.
    return "".join(f'"${variables[part]}"' if at % 2 else shlex.quote(part) for at, part in enumerate(parts) if part)
