"""Shows a violation: as a sequence diagram, and as shell commands that repeat it on a fresh point."""

import re
import shlex
from contextlib import suppress
from typing import Any

from sim.outside.checks import Violation
from sim.outside.http import Exchange
from sim.outside.servers import Call, Point
from sim.report.diagram import Diagram, Draft, Lane, Step
from sim.wording import numeral

_SECRET_HEADER = re.compile("auth|api|token|cookie|secret", re.IGNORECASE)
_READER = "?"
"""The lane of whoever reads a list."""


def diagram_of(violation: Violation) -> Diagram:
    """Return the calls of a violation as a diagram, with the times at which the client sent and received."""
    calls = violation.calls
    clients = sorted({call.driver or _READER for call in calls})
    targets = sorted({call.target for call in calls})
    lanes = [Lane(name, is_node=False) for name in clients]
    draft = Draft(lanes + [Lane(re.sub(r".*//(127.0.0.1|localhost)?", "", url), is_node=True) for url in targets])
    for call in calls:
        client, server = clients.index(call.driver or _READER), len(clients) + targets.index(call.target)
        who = call.driver or "A reader"
        asked = f"{who} sends {call.last.method} {call.target}{call.last.path.partition('?')[0]}"
        first = draft.add(int(call.sent_s * 1e9), Step(asked, [client, server], "request", is_inferred=False))
        answer = call.last.answer if call.driver else _list_words(violation, call)
        outcome = call.outcome.word if call.driver else ""
        got = Step(f"{who} gets {answer}", [server, client], "response", outcome, is_inferred=False)
        draft.bar("client", client, 0, first, draft.add(int(call.done_s * 1e9), got))
    return draft.finish("race", f"Broken: {violation.check}", violation.summary)


def _list_words(violation: Violation, call: Call) -> str:
    words = {True: "taken", False: "free", None: "missing"}
    return "a list with " + ", ".join(f"{each.name} {words[call.shows_taken(each)]}" for each in _points(violation))


def _points(violation: Violation) -> list[Point]:
    return [point for point in violation.race.points if any(point in call.points for call in violation.calls)]


def curl_lines(violation: Violation, wait_s: float) -> list[str]:
    """Return commands for a POSIX shell. ``wait_s``: how long the servers get to learn of each other's changes."""
    race, lines = violation.race, []
    variables: dict[str, str] = {}
    for number, point in enumerate(_points(violation), 1):
        variables[point.name] = f"POINT{number}"
        lines.append(f"POINT{number}=recarga-$(date +%s)-$$-$RANDOM-{number}")
        creation = _command(point.creation, variables)
        if point.id == point.name:
            lines.append(f"{creation}; echo")
        else:
            variables[str(point.id)] = f"ID{number}"
            lines.append(_reading_id(creation, point.creation, point.id, f"ID{number}"))
    attempts = [call for call in violation.calls if call in race.attempts]
    if any(call.target != race.owner for call in attempts):
        lines.append(f"sleep {numeral(wait_s, grouped=False)}")
    commands = [_command(call, variables) for call in attempts]
    if len(commands) > 1 and all(len(call.exchanges) == 1 for call in attempts):
        # One process sends them together. Two processes start at different times, and may miss the race.
        requests = " \\\n  --next ".join(each.removeprefix("curl ") for each in commands)
        lines.append(f"curl --parallel --parallel-immediate --no-progress-meter {requests}")
    else:
        lines += [*(f"{each} &" for each in commands), "wait"]
    for call in violation.calls:
        if call not in attempts:
            if any(call is reading.call for reading in race.in_the_end):
                lines.append(f"sleep {numeral(wait_s, grouped=False)}")
            remark = "  # with the id of the new reservation, if it has one" if call.function == "cancel" else ""
            lines.append(_command(call, variables) + remark)
    return lines


def _reading_id(command: str, creation: Call, point_id: Any, variable: str) -> str:
    """Return a line that creates a point, and keeps the id that the server gives it."""
    with suppress(ValueError, AttributeError):
        for key, value in creation.last.json().items():
            if value == point_id and key.isidentifier() and len(creation.exchanges) == 1:
                program = f'import json, sys; print(json.load(sys.stdin)["{key}"])'
                return f"{variable}=$({command} | python3 -c {shlex.quote(program)})"
    return f"{command}; echo 'Type the id of this point:'; read -r {variable}"


def _command(call: Call, variables: dict[str, str]) -> str:
    commands = [_curl(exchange, variables, shows_status=call.function != "create") for exchange in call.exchanges]
    return " && ".join(commands)


def _curl(exchange: Exchange, variables: dict[str, str], *, shows_status: bool) -> str:
    words = ["curl -sg", *([r"-w ' %{http_code}\n'"] if shows_status else []), "-X", shlex.quote(exchange.method)]
    words.append(_quoted(exchange.path, variables, before=exchange.target))
    for name, value in exchange.headers.items():
        if _SECRET_HEADER.search(name):  # reports get passed around
            words += ["-H", shlex.quote(f"{name}: ") + '"$' + re.sub(r"\W", "_", name).upper() + '"']
        else:
            words += ["-H", _quoted(f"{name}: {value}", variables)]
    if exchange.body is not None:
        words += ["-d", _quoted(exchange.body, variables)]
    return " ".join(words)


def _quoted(text: str, variables: dict[str, str], before: str = "") -> str:
    """Return text as one word for a shell, with variables in place of the names and ids of points."""
    parts = re.split(rf"(?<![\w.-])({'|'.join(map(re.escape, variables))})(?![\w.])", text)
    parts[0] = before + parts[0]
    return "".join(f'"${variables[part]}"' if at % 2 else shlex.quote(part) for at, part in enumerate(parts) if part)
