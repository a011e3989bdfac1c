"""Turns a trip's two phases into a sequence diagram."""

from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

from nodes.domain.ids import owner_of
from sim.measure.contention.exchanges import Exchange
from sim.measure.contention.races import JournalEvent
from sim.report.diagram import Diagram, Draft, Lane, Step
from sim.report.wording import count, duration_ms


class _Stop(NamedTuple):
    """A prepared stop in the diagram."""

    name: str
    reservation_id: str
    lane: int
    slot: int
    step: int


def trip_diagram(trip: Exchange, events: Sequence[JournalEvent]) -> Diagram:
    """Return the diagram of a trip that has events in the journals."""
    stops = count(len(trip.asked.get("stops", ())), "stop")
    result = "confirmed" if trip.is_accepted else "aborted"
    summary = (
        f"First every owner holds its stop's window, on disk. Then one commit at the coordinator, {trip.decider}, decides "
        "for all stops. The driver doesn't wait until the owners are told. "
        f"The coordinator waited {duration_ms(trip.write_ns / 1e6)} for its own points and disk; "
        f"{duration_ms(trip.forward_ns / 1e6)} were spent with other nodes."
    )
    return trip_draft(trip, events).finish("trip", f"A trip with {stops} is {result} in two phases", summary)


def trip_draft(trip: Exchange, events: Sequence[JournalEvent]) -> Draft:
    """Return the steps of a trip, in the order of the protocol. Nodes' clocks differ, so only the driver's have a time."""
    prepared = [event for event in events if event.type == "reservation.prepared"]
    prepared.sort(key=lambda event: event.data["trip_stop"])
    own = {event.type: event for event in events if event.type.startswith("trip.")}
    coordinator = owner_of(prepared[0].data["trip_id"]) if prepared else events[0].node
    slots = Counter([coordinator, *(event.node for event in prepared)])
    nodes = dict.fromkeys([trip.node, *slots])
    draft = Draft([Lane("A", is_node=False), *(Lane(node, is_node=True, slots=slots[node] or 1) for node in nodes)])
    centre = draft.lane(coordinator)
    way = list(dict.fromkeys([0, draft.lane(trip.node), centre]))

    text = f"A ({trip.client}) asks {trip.node} for a trip"
    text += f"; it forwards to {coordinator}" if trip.node != coordinator else ""
    sent = draft.add(trip.sent_ns, Step(text, way, "request", label="trip", is_inferred=False))
    stops = _add_preparation(draft, trip.sent_ns, centre, prepared, own)
    text = f"A gets the answer: {trip.error or 'confirmed'}" if trip.decider else f"A gets no answer: {trip.error}"
    back = way[::-1] if trip.decider else [0]
    status = str(trip.completion.get("status", ""))
    answered = draft.add(trip.done_ns, Step(text, back, "response", trip.outcome, status, is_inferred=False))
    draft.bar("client", 0, 0, sent, answered)

    phase = f"Phase 2: {'commit' if 'trip.confirmed' in own else 'abort'}"
    draft.add(trip.done_ns, Step(phase, [], "heading"), has_time=False)
    ends = {event.data.get("reservation_id"): event for event in events if event.type != "reservation.prepared"}
    for stop in stops:
        ended = draft.add(trip.done_ns, _end_of(stop, centre, ends.get(stop.reservation_id)), has_time=False)
        draft.bar("held", stop.lane, stop.slot, stop.step, ended)
    if "trip.settled" in own:
        draft.add(trip.done_ns, Step("Every owner has acknowledged", [centre], "journal"), has_time=False)
    return draft


def _add_preparation(
    draft: Draft, at_ns: int, centre: int, prepared: Sequence[JournalEvent], own: dict[str, JournalEvent]
) -> list[_Stop]:
    """Add a trip's first phase, up to the decision. ``own`` holds the trip's events at the coordinator, by type."""
    draft.add(at_ns, Step("Phase 1: prepare", [], "heading"), has_time=False)
    stops: list[_Stop] = []
    slots = Counter([centre])
    for event in prepared:
        lane = draft.lane(event.node)
        name = f"Stop {event.data['trip_stop'] + 1}"
        way = list(dict.fromkeys([centre, lane]))
        slot = slots[lane]
        step = Step(f"{name}: {event.subject} holds its window", way, "request", label="prepare", slot=slot)
        stops.append(_Stop(name, event.data["reservation_id"], lane, slot, draft.add(at_ns, step, has_time=False)))
        slots[lane] += 1
    if "trip.confirmed" in own:
        chosen = {stop["reservation_id"] for stop in own["trip.confirmed"].data["stops"]}
        for stop in stops:
            if stop.lane != centre and stop.reservation_id in chosen:
                step = Step(f"{stop.name} is on disk", [stop.lane, centre], "response", label="yes", slot=stop.slot)
                draft.add(at_ns, step, has_time=False)
        decision = Step("Decision, on disk: confirmed", [centre], outcome="accepted")
    elif "trip.aborted" in own:
        reason = own["trip.aborted"].data["reason"]
        refused = own["trip.aborted"].data.get("stop")
        where = "" if refused is None else f" at stop {refused + 1}"
        decision = Step(f"Decision: aborted, {reason}{where}", [centre], outcome="refused")
    else:
        decision = Step("The journal has no decision, which means aborted", [centre], outcome="unavailable")
    draft.add(at_ns, decision, has_time=False)
    return stops


def _end_of(stop: _Stop, centre: int, event: JournalEvent | None) -> Step:
    """Return the step that shows the final state of a prepared stop."""
    if event is None:
        return Step(f"{stop.name} is still held at the end", [stop.lane], outcome="unavailable", slot=stop.slot)
    if event.type == "reservation.confirmed":
        way = list(dict.fromkeys([centre, stop.lane]))
        return Step(f"{stop.name} is reserved", way, "request", "accepted", "commit", stop.slot)
    text = f"{stop.name} is released: {event.data.get('reason', event.type)}"
    return Step(text, [stop.lane], outcome="refused", slot=stop.slot)
