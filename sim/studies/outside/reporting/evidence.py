"""Shows a violation as a sequence diagram."""

import re
from dataclasses import replace

from sim.report.diagram import BookedWindow, Diagram, Draft, Lane, Step
from sim.studies.outside.checks import Check, Violation
from sim.studies.outside.record import Call, Point
from sim.util.wording import count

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
        response = call.last.outcome_text if call.driver else _list_words(violation, call)
        outcome = call.outcome.word if call.driver else ""
        got = Step(f"{who} gets {response}", [server, client], "response", outcome, is_inferred=False)
        if call is _breaking_call(violation):
            got = replace(got, is_violation=True)
        draft.bar("client", client, 0, first, draft.add(int(call.done_s * 1e9), got))
    if race.killed_s is not None:
        lane = len(clients) + targets.index(race.owner)
        killed = Step(f"{race.owner} is killed, and started again", [lane], "fault", is_inferred=False)
        draft.add(int(race.killed_s * 1e9), killed)
    if violation.check in (Check.CHECKED, Check.ONE_WINNER):
        windows = [(call.driver, call.window) for call in race.excess[-_CALLS_MAX:] or calls if call.window]
        draft.windows = [
            BookedWindow(f"{driver}: {window.words}", int(window.start.timestamp()), int(window.end.timestamp()))
            for driver, window in windows
        ]
    return draft.finish("race", f"Broken: {violation.check}", violation.summary)


def _breaking_call(violation: Violation) -> Call | None:
    """Return the call whose response breaks the promise; None if no single call does."""
    return None if violation.check is Check.FAIR_REFUSAL or violation.race.restart_error else violation.calls[-1]


def _asked_words(call: Call) -> str:
    """Return the words for a booking's points and window, unless the request's address already names them."""
    if call.function not in ("reserve", "trip", "move"):
        return ""
    first = call.points[0]
    is_named = call.function == "reserve" and first.name in call.write.request.split("/")[3:]
    words = "" if is_named else f" for {' and '.join(point.name for point in call.points)}"
    return words + ("" if call.window is None else f", from {call.window.words}")


def _list_words(violation: Violation, call: Call) -> str:
    points = [point for point in violation.points if point.id in (call.result or ())]
    own = [point for point in points if point.owner == call.target] or points
    is_made_of_refusal = bool(call.exchanges) and call.last.is_refusal
    what = f"{call.last.status}, of which the adapter makes a list" if is_made_of_refusal else "a list"
    return f"{what} with " + ", ".join(f"{point.name} {_state_word(call, point)}" for point in own)


def _state_word(call: Call, point: Point) -> str:
    shown = call.shown(point)
    if shown is None:
        return "missing"
    if point.places > 1 and len(shown) == 1:
        return f"at {shown[0]} of {point.places} places"
    return "taken" if shown[0] else "free"
