"""Writes the shell commands that repeat a violation on a fresh point."""

import re
import shlex
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from datetime import UTC, datetime
from itertools import groupby
from typing import Any

from sim.studies.outside.checks import Check, Violation
from sim.studies.outside.hiding import HIDDEN, SECRET_HEADER
from sim.studies.outside.http import OWN_PROTOCOL, Exchange
from sim.studies.outside.mqtt import METHOD
from sim.studies.outside.record import Call, Kind
from sim.studies.outside.windows import DAY, times_in
from sim.util.wording import numeral

_EACH_DRIVER = "EACH"
"""Stands for the driver's letter in the body of a loop."""
_SHELL_LEAD_S = 5
"""Time that the commands get to book a window before the window begins."""
_UTC_FUNCTION = 'utc() { date -u -d "@$1" "+$2" 2>/dev/null || date -u -r "$1" "+$2"; }'
"""A shell function that formats a Unix time, with GNU's or BSD's ``date``. Starting Python could use up the lead."""


def curl_lines(violation: Violation, wait_s: float) -> list[str]:
    """Return POSIX shell commands that repeat a violation; none if the violation needs load or a kill.

    ``wait_s`` is the time that the servers get to learn of each other's changes.
    """
    race = violation.race
    lines = []
    is_own_protocol = any(call.write.method == OWN_PROTOCOL for call in violation.calls)
    is_repeatable = race.kind in (Kind.PROBE, Kind.SEQUENCE, Kind.CROWD) or bool(race.excess)
    if not is_repeatable or is_own_protocol:
        return []

    # Create the points again under new names. Shell variables stand for their names and ids in all later commands.
    variables: dict[str, str] = {}
    for number, point in enumerate(violation.points, 1):
        if point.creation is None:
            if point.most_holders() or violation.check is Check.REPEATED:
                lines.append(f"# The run has used up the point {point.name!r}. Reset the server's data first.")
            continue
        if point.creation.last.method == OWN_PROTOCOL and point.name not in str(point.id):
            variables[str(point.id)] = f"POINT{number}"
            lines.append(f"POINT{number}={shlex.quote(str(point.id))}  # the run has used up this id; write a new one")
            continue
        variables[point.name] = f"POINT{number}"
        lines.append(f"POINT{number}=recarga-$(date +%s)-$$-$RANDOM-{number}")
        creation = _command(point.creation, variables)
        if point.creation.last.method == OWN_PROTOCOL:  # any name is a point
            variables[str(point.id)] = f"POINT{number}"
        elif point.id == point.name:
            lines.append(f"{creation}; echo")
        else:
            variables[str(point.id)] = f"ID{number}"
            lines.append(_reading_id(creation, point.creation, point.id, f"ID{number}"))

    # A server that doesn't own a new point needs time to learn of it.
    sleep = f"sleep {numeral(wait_s, grouped=False)}"
    bookings = [call for call in violation.calls if call.function in ("reserve", "trip")]
    if variables and any(call.target != point.owner for call in bookings for point in call.points):
        lines.append(sleep)

    if race.began_at is not None:
        lines += _times_from_now(violation.calls, race.began_at, variables)
    lines += _call_lines(violation, variables, sleep)
    if any(HIDDEN in line for line in lines):
        lines.insert(0, f"# Replace each {HIDDEN} by its password or token.")
    return lines


def _call_lines(violation: Violation, variables: dict[str, str], sleep: str) -> Iterator[str]:
    """Yield the commands of a violation's calls, in their order. A crowd goes out together, in the place of its first."""
    race = violation.race
    crowd = [call for call in violation.calls if call in race.attempts and race.kind is Kind.CROWD]
    if violation.check is Check.ONE_WINNER:
        crowd = crowd[-2:]  # the other drivers only fill the point
    crowd = race.pair or crowd
    late = [*race.rebookings, *(reading.call for reading in (*race.in_the_end, *race.recounts, *race.after_cancelling))]
    changed = [call.booking for call in violation.calls if call.function != "reserve"]
    ids = {won: found for won in changed if won is not None and (found := _id_of(won)) is not None}
    if race.kind is Kind.CROWD and crowd:
        ids = {}
    special = {*crowd, *late, *changed, violation.calls[-1]}

    def loop_body(call: Call) -> str | Call:
        """Return a booking's command for any driver, or the call itself if it needs a line of its own."""
        if call in special or call.booking is not None:
            return call
        return _command(replace(call, driver=_EACH_DRIVER), {call.name: "DRIVER"} | variables)

    for body, group in groupby(violation.calls, loop_body):
        calls = list(group)
        if len(calls) > 2:
            yield _loop(calls, str(body))
            continue
        for call in calls:
            if call in late:
                yield sleep
            if race.began_at is not None and call is violation.calls[-1]:
                yield f"sleep {_SHELL_LEAD_S + 2}  # until the first window has begun"
            if call in crowd[:1]:
                yield from _at_once(crowd, ids, variables)
            elif call not in crowd:
                yield _single(call, ids, variables)


def _loop(calls: list[Call], body: str) -> str:
    """Return a shell loop that sends the same request for each driver, with the driver's own name and secrets."""
    body = re.sub(rf"\$(\w+)_{_EACH_DRIVER}", r"$(eval echo \\$\1_$WHO)", body)
    prefix = shlex.quote(calls[0].name.rpartition("-")[0])
    return f"for WHO in {' '.join(call.driver for call in calls)}; do DRIVER={prefix}-$WHO; {body}; done"


def _id_of(won: Call) -> Any:
    """Return the id that the server has given a booking; None if the adapter's result has no such id."""
    result = won.result.get("id") if isinstance(won.result, dict) else won.result
    parts = result if isinstance(result, tuple | list) else [result]
    return next((part for part in parts if type(part) in (int, str) and part != won.name), None)


def _single(call: Call, ids: dict[Call, Any], variables: dict[str, str]) -> str:
    """Return a call's command. A shell variable takes a booking's new id to the requests that change the booking."""
    if call in ids:
        return _reading_id(_command(call, variables), call, ids[call], f"BOOKING_{call.driver}")
    if call.booking not in ids and call.function == "cancel":
        return f"{_command(call, variables)}  # with the id of the new reservation, if it has one"
    return _with_new_id(call, ids, variables)


def _with_new_id(call: Call, ids: dict[Call, Any], variables: dict[str, str]) -> str:
    """Return a call's command, with a shell variable for the id of the booking that the call changes."""
    if call.booking not in ids or call.function == "reserve":
        return _command(call, variables)
    variable = f"BOOKING_{call.driver}"
    # A point may have the same number as the booking, and usually comes first.
    last_mention = re.compile(rf"(.*)(?<![\w.-]){re.escape(str(ids[call.booking]))}(?![\w.:-])", re.DOTALL)
    path, is_in_path = last_mention.subn(rf"\1{variable}", call.write.path)
    body = call.write.body
    if body and not is_in_path:
        body = last_mention.sub(rf"\1{variable}", body)
    return _request(call, replace(call.write, path=path, body=body), variables | {variable: variable})


def _times_from_now(calls: list[Call], began_at: datetime, variables: dict[str, str]) -> Iterator[str]:
    """Yield shell lines that shift the requests' times to the moment of the replay, and add their variables."""
    times = times_in(" ".join(call.sent_text for call in calls))
    yield _UTC_FUNCTION
    if any(call.window and call.window.start < began_at for call in calls):
        yield "NOW=$(($(date +%s) / 3600 * 3600))"
        from_s = began_at.timestamp() // 3600 * 3600
    else:
        yield f"NOW=$(($(date +%s) + {_SHELL_LEAD_S}))"
        from_s = began_at.timestamp()
    for number, (text, moment) in enumerate(times.items(), 1):
        if abs(moment - began_at) > DAY:  # a driver's number may look like a Unix time
            continue
        variables[text] = f"TIME{number}"
        ahead_s = round(moment.replace(tzinfo=UTC).timestamp() - from_s)
        if text[:10].isdigit():
            yield f"TIME{number}=$((NOW + {ahead_s})){text[10:]}"
        else:
            form = re.sub(r"^.{10}(.).{5}", r"%F\1%R", text)
            form = re.sub(r"%R:\d\d", "%T", form)
            yield f"TIME{number}=$(utc $((NOW + {ahead_s})) {shlex.quote(form)})"


def _at_once(calls: list[Call], ids: dict[Call, Any], variables: dict[str, str]) -> list[str]:
    commands = [_with_new_id(call, ids, variables) for call in calls]
    if len(calls) == 1 or any(len(call.exchanges) > 1 or call.last.method == METHOD for call in calls):
        return [*(f"{command} &" for command in commands), "wait"]
    # One process sends them together. Two processes start at different times, and may miss the race.
    requests = " \\\n  --next ".join(command.removeprefix("curl ") for command in commands)
    return [f"curl --parallel --parallel-immediate --no-progress-meter {requests}"]


def _reading_id(command: str, creation: Call, new_id: Any, variable: str) -> str:
    """Return a shell line that creates a point or a booking, and stores its id in a variable."""
    with suppress(ValueError, AttributeError):
        # Another field may have the same number by chance.
        for key, value in sorted(creation.last.json().items(), key=lambda field: field[0] != "id"):
            if value == new_id and key.isidentifier() and len(creation.exchanges) == 1:
                program = f'import json, sys; print(json.JSONDecoder().raw_decode(sys.stdin.read())[0]["{key}"])'
                return f"{variable}=$({command} | python3 -c {shlex.quote(program)})"
    return f"{command}; echo 'Type the id in this response:'; read -r {variable}"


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
