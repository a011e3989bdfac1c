"""The proxy in front of a company that lies, or whose feeds go back as after a restore.

The company's nodes are unchanged, and their databases stay true. Only the replies to other companies' nodes differ. A
lie about a bill depends on the seed and the bill alone, so that a repeated reply has the same lie.
"""

from collections import defaultdict
from collections.abc import Callable, Mapping
from dataclasses import replace
from fractions import Fraction
from random import Random
from typing import NamedTuple

import orjson

from nodes.cluster.gossip.replication_responses import ConfirmedPosition
from nodes.domain.amounts import cost_minor
from nodes.domain.billing.bill import Bill, BillPeriod, bill_id, number_of
from nodes.domain.frozen import replaced
from nodes.domain.ids import owner_of
from nodes.domain.tariffs.pricing import Tariff, price, read_tariff, write_tariff
from nodes.domain.tariffs.pricing.tariff import Component, Element
from nodes.errors import StaleEpoch
from nodes.features.partners.messages import PAGE, Entry, Sync
from nodes.requests.actions import AskPartner, ReadConfirmedPosition, SearchHeld
from nodes.requests.request import Request
from nodes.responses.problems import error_response
from nodes.responses.response import Response
from sim.engine.randomness import Randomness
from sim.records.history import Json
from sim.scenario.partners import Company
from sim.worlds.virtual.partners.false_searches import falsify_search

_BILLS_SHARE = 0.5
_STALE_EPOCH_SHARE = 0.2
"""Share of replies to ``Sync`` that falsely claim a stale epoch.

A home node repeats ``Sync``, so the bills still arrive.
"""
_FAR_AHEAD = 1_000_000
"""A number beyond any bill number, epoch or journal position of a run."""
_INFLATED_HOURS = 100
_POSTDATED_S = 30 * 86_400
_REPEATS = 3
_DEAR_PRICES = (Element((Component("ENERGY", Fraction(9)),)),)
_TEXT_CHARS_MAX = 2_000
"""Maximum length of a text in a partner's bill."""


class _Shown(NamedTuple):
    """A bill and its tariff, as shown to the driver's home node."""

    bill: Bill
    tariff: Tariff | None

    def changed(self, **members: object) -> _Shown:
        """Return a copy with the given members changed, and the total recomputed by the tariff."""
        bill = replace(self.bill, **members)  # type: ignore[arg-type] # the members have many types
        if self.tariff is None:
            total_minor = cost_minor(bill.energy_wh, bill.price_per_kwh_minor)
        else:
            periods = [period.period() for period in bill.periods]
            total_minor = price(self.tariff, periods, bill.time_zone or "UTC").incl_minor
        return _Shown(replace(bill, incl_minor=total_minor), self.tariff)

    def added(self, serial: int, **members: object) -> _Shown:
        """Return an additional bill based on this bill. ``serial`` numbers the additional bills, from 1."""
        number = self.bill.number + serial * _FAR_AHEAD
        new_id = bill_id(owner_of(self.bill.id), number)
        return self.changed(id=new_id, number=number, replaces=None, **members)


def _inflates(true: _Shown, rng: Random) -> list[_Shown]:
    """Inflate a bill: a total above the tariff's, or more energy than the point can deliver.

    The excess energy is shown plainly, or disguised by a false power or false times.
    """
    bill = true.bill
    way = rng.choice(("total", "energy", "power", "times"))
    if way == "total":
        total_minor = true.changed().bill.incl_minor + 500
        return [true._replace(bill=replace(bill, incl_minor=total_minor))]
    place = bill.place
    energy_wh = place.max_power_w * _INFLATED_HOURS
    started_ms = bill.started_ms
    if way == "power":
        place = replace(place, max_power_w=energy_wh)
    if way == "times":
        started_ms -= _INFLATED_HOURS * 3_600_000
    period = BillPeriod(started_ms // 1000, (bill.ended_ms - started_ms) // 1000, "charging", energy_wh)
    return [true.changed(energy_wh=energy_wh, periods=(period,), place=place, started_ms=started_ms)]


def _invents(true: _Shown, rng: Random) -> list[_Shown]:
    """Add an invented bill: a charge at a point that nobody has booked, or a charge by card long after any check."""
    bill = true.bill
    if rng.random() < 0.5:
        invented = true.added(1, point_id=f"{bill.point_id}-x", place=replace(bill.place, station_id=None))
    else:
        invented = true.added(
            1,
            place=replace(bill.place, station_id=bill.place.station_id or "station"),
            started_ms=bill.started_ms + 1000 * _POSTDATED_S,
            ended_ms=bill.ended_ms + 1000 * _POSTDATED_S,
            periods=tuple(replace(period, start_s=period.start_s + _POSTDATED_S) for period in bill.periods),
        )
    return [invented.changed(session_id=f"{bill.session_id}000", reservation_id=None), true]


def _repeats(true: _Shown, rng: Random) -> list[_Shown]:
    """Bill the same charge again under new bill ids, and in half of the cases also under new session ids."""
    serials = range(1, _REPEATS + 1)
    if rng.random() < 0.5:
        return [*map(true.added, serials), true]
    return [*(true.added(serial, session_id=f"{true.bill.session_id}00{serial}") for serial in serials), true]


def _reprices(true: _Shown, rng: Random) -> list[_Shown]:
    """Change a bill's prices: another currency, a higher plain price, another tariff version, or a changed tariff."""
    bill, tariff = true
    way = rng.choice(("currency", "version", "prices"))
    if way == "currency":
        currency = "CHF" if bill.currency == "GBP" else "GBP"
        return [_Shown(bill, tariff and replace(tariff, currency=currency)).changed(currency=currency)]
    if tariff is None:
        return [true.changed(price_per_kwh_minor=bill.price_per_kwh_minor + 500)]
    dearer = _Shown(bill, replace(tariff, elements=_DEAR_PRICES, max_price=None))
    return [dearer.changed(tariff_id=f"{bill.tariff_id}000" if way == "version" else bill.tariff_id)]


def _pads(true: _Shown, rng: Random) -> list[_Shown]:
    """Pad a bill: repeat each period and raise the total to match, or only add bulk and keep the true total."""
    bill = true.bill
    if rng.random() < 0.5:
        padded = replace(bill, periods=bill.periods * _REPEATS, incl_minor=bill.incl_minor * _REPEATS)
    else:
        padded = replace(bill, lines=bill.lines * 50, reason="x" * _TEXT_CHARS_MAX)
    return [true._replace(bill=padded)]


_OF_BILLS: dict[str, Callable[[_Shown, Random], list[_Shown]]] = {
    "inflates": _inflates,
    "invents": _invents,
    "repeats": _repeats,
    "reprices": _reprices,
    "pads": _pads,
}
"""The lies about bills, by name.

Each function returns the bills to show in place of a true bill. The last returned bill has the true bill's id.
"""


class Proxy:
    """Passes on all calls between nodes in a run with companies, and falsifies some replies.

    ``companies`` maps each node to its company.
    """

    def __init__(self, companies: Mapping[str, Company], randomness: Randomness, now_s: Callable[[], float]) -> None:
        self.false_replies = 0
        self.untrue_bills: dict[str, Bill] = {}
        """The falsified bills as shown, by id."""
        self.renamed: dict[str, Json] = {}
        """The true ``key``, ``sequence``, ``bill_id`` and ``credits`` of each feed entry that a restored owner has
        renamed, by the key that was shown.
        """
        self._companies = companies
        self._randomness = randomness
        self._now_s = now_s
        self._rng = randomness.stream("false_replies")
        self._feeds: defaultdict[tuple[str, str], dict[int, Entry]] = defaultdict(dict)
        """The feed entries from before the restore, by (restored owner, home) and then by sequence."""
        self._reused_ids: dict[str | None, str] = {}
        self._got_oversize: set[str] = set()
        """The home nodes that have received an oversized bill."""

    def request(self, request: Request) -> Request:
        """Return the request to pass on, with a position in a restored feed translated to the true position."""
        action = request.action
        if isinstance(action, AskPartner) and (true := self.renamed.get(action.message.get("received_key", ""))):
            message = action.message | {"received": true["sequence"], "received_key": true["key"]}
            return replaced(request, action=AskPartner(action.kind, message))
        return request

    def reply(self, owner: str, home: str, request: Request, response: Response) -> Response:
        """Return the reply of ``owner`` as delivered to ``home``, falsified if the owner's company lies."""
        company = self._companies[owner]
        if not company.has_proxy or home in company.nodes or response.status != 200 or self._now_s() < 0:
            return response
        action = request.action
        if isinstance(action, ReadConfirmedPosition) and "history" in company.lies:
            self.false_replies += 1
            position = ConfirmedPosition(of=home, epoch=_FAR_AHEAD, ver=_FAR_AHEAD, vouched=True)
            return replaced(response, body=position.model_dump_json().encode())
        if isinstance(action, SearchHeld) and action.search.get("cells") and "searches" in company.lies:
            self.false_replies += 1
            reply = falsify_search(response.json(), action.search, company.nodes, owner, self._rng)
            return replaced(response, body=orjson.dumps(reply))
        if not isinstance(action, AskPartner) or action.kind != Sync.__name__:
            return response
        if "epochs" in company.lies and self._rng.random() < _STALE_EPOCH_SHARE:
            self.false_replies += 1
            return error_response(StaleEpoch(home, request.from_epoch or 0, _FAR_AHEAD, vouched=True))
        sync = self._rewritten(company, home, Sync.model_validate_json(response.body))
        if "pads" in company.lies and sync.entries and home not in self._got_oversize:
            self._got_oversize.add(home)
            self.false_replies += 1
            sync.entries[0].bill = replace(sync.entries[0].bill, reason="x" * (_TEXT_CHARS_MAX + 1))
        return replaced(response, body=sync.model_dump_json().encode())

    def _rewritten(self, company: Company, home: str, true: Sync) -> Sync:
        """Return the falsified ``Sync`` reply, with as many entries as still fit. The home asks for the rest."""
        sync = true.model_copy(update={"entries": [], "tariffs": {}})
        for entry in true.entries:
            true_tariff = true.tariffs.get(entry.bill.tariff_id or "")
            shown = self._lies_about(company, _Shown(entry.bill, read_tariff(true_tariff).tariff))
            entries = [entry.model_copy(update={"bill": bill}) for bill, _ in shown]
            if company.restored_after_bills is not None:
                entries += self._restored(home, entries.pop(), company.restored_after_bills)
            tariffs = {bill.tariff_id or "": write_tariff(tariff) for bill, tariff in shown if tariff is not None}
            has_other_prices = any(sync.tariffs.get(name, tariff) != tariff for name, tariff in tariffs.items())
            if has_other_prices or len(sync.entries) + len(entries) > PAGE:
                break
            sync.entries += entries
            sync.tariffs |= tariffs
        return sync

    def _lies_about(self, company: Company, true: _Shown) -> list[_Shown]:
        """Return the bills to show for a true bill or credit.

        The credit of a falsified bill cancels the falsified amount.
        """
        bill = true.bill
        if (changed := self.untrue_bills.get(bill.credits or "")) is not None:
            credit = replace(bill, currency=changed.currency, incl_minor=-changed.incl_minor)
            return [true._replace(bill=credit)]
        rng = self._randomness.stream("lie", bill.id)
        lies = [lie for name, lie in _OF_BILLS.items() if name in company.lies]
        is_paid_charge = bill.session_id is not None and bill.incl_minor > 0
        if not (lies and is_paid_charge and rng.random() < _BILLS_SHARE):
            return [true]
        lie = rng.choice(lies)
        shown = lie(true, rng)
        last = shown[-1].bill
        has_true_total = (last.incl_minor, last.currency) == (bill.incl_minor, bill.currency)
        if lie in (_inflates, _reprices) and has_true_total:  # the tariff's minimum or maximum leaves the liar no gain
            return [true]
        self.untrue_bills |= {told.id: told for told, _ in shown if told != bill}
        return shown

    def _restored(self, home: str, entry: Entry, last_before: int) -> list[Entry]:
        """Return the entries to show for a true entry of an owner that was restored after the entry ``last_before``.

        The backup has the first half of the entries up to ``last_before``, and this half is sent again. Later entries
        get the positions and ids of the lost second half.
        """
        bill = entry.bill
        before = self._feeds[owner_of(bill.id), home]
        if entry.sequence <= last_before:
            before[entry.sequence] = entry.model_copy()
            return [entry]
        kept = last_before // 2
        sequence = entry.sequence - last_before + kept
        new_id = self._reused_ids[bill.id] = before[sequence].bill.id if sequence in before else bill.id
        renamed = replace(
            bill,
            id=new_id,
            number=number_of(new_id),
            credits=self._reused_ids.get(bill.credits, bill.credits),
            replaces=self._reused_ids.get(bill.replaces, bill.replaces),
            issued_ms=bill.issued_ms + 1,  # a lost bill may be of the same millisecond, which no restore allows
        )
        self.renamed[f"{new_id} {renamed.issued_ms}"] = {
            "key": f"{bill.id} {bill.issued_ms}",
            "sequence": entry.sequence,
            "bill_id": bill.id,
            "credits": bill.credits,
        }
        again = [before[place].model_copy() for place in range(1, sequence)] if sequence == kept + 1 else []
        return [*again, entry.model_copy(update={"sequence": sequence, "bill": renamed})]
