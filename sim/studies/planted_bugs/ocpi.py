"""Planted bugs in a node's dealings with outside parties (OCPI)."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from sim.studies.planted_bugs.planting import planted_bug

if TYPE_CHECKING:
    from sqlalchemy import Connection

    from nodes.features.ocpi.cards import CardPresentation, Decision, PartyCards
    from nodes.features.ocpi.client import Client, Reply
    from nodes.features.ocpi.location_pushes import LocationPushes
    from nodes.features.ocpi.outbox import Outbox
    from nodes.features.ocpi.queries import PageQuery, StoredCdr, StoredSession

_PARTY = ("party",)
_MANY_CARDS = {"connectors": 8, "reserve_share": 0, "app_share": 0}
_LONG_OUTAGES = {"offline_per_hour": 20, "offline_s": 500, "clock_skew_s": 0}
_LATE_S = 300
_LONGEST_PAUSE_S = 30
_BUSY_CARDS = _MANY_CARDS | {
    "connectors": 16,
    "cards_only": True,
    "pause_s": 30,
    "offline_per_hour": 0,
    "clock_skew_s": 0,
}
_OFFLINE_CARDS = _BUSY_CARDS | _LONG_OUTAGES
_FAILING_PROVIDER = {"fails_one_provider": 120}


@planted_bug(
    "nodes.features.ocpi.outbox:Outbox._post_cdr", "P16", budget_seeds=20, scenario=_PARTY, parties={"providers": 1}
)
async def cursor_moved_early(original: Callable[..., Awaitable[Reply]], outbox: Outbox, stored: StoredCdr) -> Reply:
    """The cursor passes a CDR before the party has answered, so a failed CDR is never repeated.

    With several providers, a failed CDR is set aside and repeated all the same. Reported as ``cdr-not-sent``.
    """
    outbox._parties.change(outbox._name, confirmed=stored.entry.sequence)
    return await original(outbox, stored)


@planted_bug("nodes.features.ocpi.outbox:Outbox._post_cdr", "P16", budget_seeds=20, scenario=_PARTY)
async def new_id_on_retry(original: Callable[..., Awaitable[Reply]], outbox: Outbox, stored: StoredCdr) -> Reply:
    """A repeated CDR gets a new id with the time of the attempt, so the party may pay twice.

    Reported as ``cdr-invented``.
    """
    if outbox.queues["cdrs"].failures:
        entry = replace(stored.entry, id=f"{stored.entry.bill_id} {outbox._parties._clock.now_ms()}")
        stored = stored._replace(entry=entry)
    return await original(outbox, stored)


@planted_bug("nodes.features.ocpi.queries:list_sessions", "P16", budget_seeds=60, scenario=_PARTY)
def pages_by_time(
    original: Callable[..., tuple[int, list[StoredSession]]], connection: Connection, asked: PageQuery
) -> tuple[int, list[StoredSession]]:
    """Sessions are listed in order of last change, so a session that changes between two pages hides another session.

    Reported as ``page-skipped``.
    """
    total, found = original(connection, asked._replace(offset=0, limit=1_000_000))
    found.sort(key=lambda stored: stored.shown.updated_ms)
    return total, found[asked.offset :][: asked.limit]


@planted_bug("nodes.features.ocpi.client:Client.call", "P16", budget_seeds=10, scenario=_PARTY, stations=_MANY_CARDS)
async def blocked_accepted(original: Callable[..., Awaitable[Reply]], client: Client, *arguments: Any) -> Reply:
    """Any successful response to a real-time authorisation counts as consent. Reported as ``no-consent``."""
    reply = await original(client, *arguments)
    is_blocked = isinstance(reply.data, dict) and reply.data.get("allowed") == "BLOCKED"
    return reply._replace(data=reply.data | {"allowed": "ALLOWED"}) if is_blocked else reply


@planted_bug(
    "nodes.features.ocpi.cards:PartyCards._keep",
    "P16",
    budget_seeds=10,
    scenario=(*_PARTY, "crash"),
    settings={"random_faults": {"crash": {"per_hour": 20, "for_s": 5}}},
)
async def pass_stored_late(
    original: Callable[..., Awaitable[None]],
    cards: PartyCards,
    presentation: CardPresentation,
    decision: Decision | None,
) -> None:
    """A pass is stored minutes after the station was told, so a crash loses the pass. Reported as ``pass-lost``."""
    from nodes.domain.ocpi import Pass

    if not isinstance(decision, Pass):
        return await original(cards, presentation, decision)

    def store() -> None:
        cards._node_actor.journal.register(decision)

    cards._decided[presentation.station_id, presentation.id_tag] = decision
    cards._clock.call_later_s(_LATE_S, store)
    return None


@planted_bug(
    "nodes.features.ocpi.late_consent:LateConsent.payer",
    "P11",
    budget_seeds=60,
    scenario=_PARTY,
    stations=_OFFLINE_CARDS,
    party_faults={"blocks_many": 6},
)
async def consent_judged_on_arrival(
    _original: Callable[..., Awaitable[str | None]], _consent: object, *_arguments: object
) -> None:
    """A charge reported after the card was blocked is billed to nobody. Reported as ``wrong-driver``."""


@planted_bug("nodes.features.ocpi.cards:_refusal_in", "P16", budget_seeds=40, scenario=_PARTY, stations=_MANY_CARDS)
def incomplete_refusal_is_silence(original: Callable[..., object], reply: Reply) -> object:
    """A refusal without the token counts as no response, so the stored token decides. Reported as ``no-consent``."""
    return None if isinstance(reply.data, dict) and "token" not in reply.data else original(reply)


@planted_bug("nodes.features.ocpi.outbox:Outbox._note_failure", "P16", budget_seeds=15, scenario=_PARTY)
def one_cdr_holds_up_all(
    _original: Callable[..., Reply], _outbox: Outbox, key: str, stored: StoredCdr, reply: Reply
) -> Reply:
    """A CDR that keeps failing is never set aside, so later CDRs aren't sent. Reported as ``cdr-not-sent``."""
    return reply._replace(problem=f"{key or stored.entry.bill_id}: {reply.problem}")


@planted_bug(
    "nodes.features.ocpi.location_pushes:LocationPushes._send_location",
    "P16",
    budget_seeds=40,
    scenario=_PARTY,
    stations=_MANY_CARDS,
    party_faults=_FAILING_PROVIDER,
)
async def providers_share_a_pause(
    original: Callable[..., Awaitable[Reply]], pushes: LocationPushes, receiver: str | None, key: str
) -> Reply:
    """All providers of a platform wait for the pause after one provider's failure. Reported as ``receiver-held-up``."""
    if pushes.locations.failures:
        await asyncio.sleep(_LONGEST_PAUSE_S)
    return await original(pushes, receiver, key)


@planted_bug(
    "nodes.features.ocpi.outbox:Outbox._send_cdr",
    "P16",
    budget_seeds=60,
    scenario=_PARTY,
    stations=_BUSY_CARDS,
    party_faults=_FAILING_PROVIDER,
)
async def providers_share_a_cap(
    original: Callable[..., Awaitable[Reply]], outbox: Outbox, receiver: str | None, key: str
) -> Reply:
    """One provider's failed CDRs fill a cap, here of one, and all later CDRs wait. Reported as ``receiver-held-up``."""
    from nodes.features.ocpi.client import Reply
    from nodes.features.ocpi.outbox import NEXT_CDR

    if key == NEXT_CDR and outbox._party.set_aside:
        return Reply("too many CDRs are set aside")
    return await original(outbox, receiver, key)


@planted_bug(
    "nodes.features.ocpi.tokens:Tokens.note_response",
    "P16",
    budget_seeds=60,
    scenario=_PARTY,
    stations=_BUSY_CARDS,
    party_faults={"down": 30},
)
async def refusal_forgotten(_original: Callable[..., Awaitable[None]], *_arguments: object, **_response: bool) -> None:
    """A real-time refusal isn't kept, so the card's next offline charge is billed. Reported as ``billed-against-refusal``."""


@planted_bug(
    "nodes.features.ocpi.late_consent:LateConsent.had_refused",
    "P16",
    budget_seeds=60,
    scenario=_PARTY,
    stations=_OFFLINE_CARDS | {"offline_per_hour": 10, "offline_s": 1_000},
    party_faults={"blocks_many": 12, "unblocks": 6},
)
async def unblocking_covers_the_past(
    _original: Callable[..., Awaitable[bool]], _consent: object, *_arguments: object
) -> bool:
    """A charge during a block is billed if it is reported after the block. Reported as ``billed-against-refusal``."""
    return False
