"""A node whose disk and partners are played by the test."""

import os
from contextlib import nullcontext
from dataclasses import asdict
from types import SimpleNamespace

import orjson

from nodes.cluster.outside_parties import NoOutsideParties
from nodes.config import Limits
from nodes.domain.partners.agreement import Partner, Terms
from nodes.domain.partners.bills import PartnerBill
from nodes.domain.partners.contract import Authorization, Contract
from nodes.errors import DriverBlocked, PeerUnreachable
from nodes.features.partners.messages import Entry
from nodes.features.partners.queries import Loaded
from nodes.features.partners.service import Partners
from nodes.requests.actions import AskPartner, ReadPoint
from nodes.responses.problems import NOT_FOUND, error_response, problem
from nodes.responses.response import Response
from nodes.store.journal import Journal
from nodes.util.hooks import ExtensionPoint
from nodes.util.supervisor import Supervisor
from nodes.util.trusted_clock import TrustedClock
from tests.nodes.features.partners.examples import CONTRACT, HOME, MONTH, NOW_MS, OWNER, PUBLISHED, THIRD
from tests.nodes.manual_clock import ManualClock

BOTH_WAYS = Terms(accept_drivers=True, send_drivers=True)
ANAS = Contract(id=CONTRACT, partner=OWNER, driver_id="ana", secret="secret", created_ms=0)
DOWN = error_response(PeerUnreachable(OWNER, "down"))
MISSING = problem(NOT_FOUND, "no such thing")


def response_of(body, status=200):
    return Response(status, orjson.dumps(body))


class Disk:
    """Journal and store. A query, answered by the method of its name, sees only what has been flushed."""

    def __init__(self):
        self.on_read = lambda _name: None
        self._unflushed = []
        self._rows = {}

    def register(self, record):
        self._unflushed.append(record)

    async def wait_for_room(self):
        pass

    async def flushed(self, _segment=None):
        self._rows |= {(type(record), record.id): record for record in self._unflushed}
        self._unflushed.clear()

    flushed_or_locked = flushed
    is_locked = False
    check_unlocked = Journal.check_unlocked

    async def read(self, query, *arguments):
        self.on_read(query.__name__)
        return getattr(self, query.__name__)(*arguments)

    read_long = read

    def all(self, kind):
        return [row for row in self._rows.values() if type(row) is kind and not getattr(row, "is_deleted", False)]

    def find_entries(self, keys):
        return [row for row in self.all(PartnerBill) if row.id in keys]

    def find_copy(self, bill_id):
        return next(iter(self.list_copies_with_id(bill_id)), None)

    def list_copies_with_id(self, bill_id):
        return [row for row in self.all(PartnerBill) if row.bill_id == bill_id]

    def list_neighbours(self, copy):
        return [row for row in self.all(PartnerBill) if (row.partner, row.point_id) == (copy.partner, copy.point_id)]

    def list_untold(self, _partner, _limit):
        return [row for row in self.all(PartnerBill) if not row.is_told]

    def sum_amounts(self, _partner, _months):
        return [(MONTH, True, "BRL", sum(row.incl_minor for row in self.all(PartnerBill)))]

    def list_authorizations(self, *_):
        return self.all(Authorization)

    list_same_booking = list_authorizations

    def list_spenders(self, authorizations):
        names = {authorization.id for authorization in authorizations}
        return [row for row in self.all(PartnerBill) if row.authorization_id in names]

    def list_usable(self, _contract_id, _point_id, lapsed_ms):
        return [row for row in self.all(Authorization) if row.until_ms >= lapsed_ms]

    def find_authorization(self, authorization_id):
        return next((row for row in self.all(Authorization) if row.id == authorization_id), None)

    def find_response(self, key):
        return response_of({}) if key == "answered" else None


class Rig:
    """A node that has agreements with two others, and ana's contract at the owner.

    ``replies`` has for a kind of request its response, or a function of the request and the node that returns it.
    """

    def __init__(self, clock=None):
        self.disk = Disk()
        self.clock = clock or TrustedClock(ManualClock(NOW_MS))
        self.view = SimpleNamespace(nodes={})
        self.sent = []
        self.replies = {"ReadPoint": response_of(asdict(PUBLISHED)), "Totals": DOWN}
        agreed = [Partner(id=node_id, own=BOTH_WAYS, theirs=BOTH_WAYS) for node_id in (OWNER, THIRD)]
        actor = SimpleNamespace(
            config=SimpleNamespace(node_id=HOME, limits=Limits(list_ms=60_000)),
            journal=self.disk,
            supervisor=Supervisor(),
            epoch=1,
            tariffs=SimpleNamespace(company=None),
            recovered=lambda _query: Loaded(agreed, [ANAS], []),
            count_request=nullcontext,
        )
        self.cards = {}
        self.blocked = set()
        blocks = SimpleNamespace(check_driver=self._check_driver, is_blocked=self.blocked.__contains__)
        self.partners = Partners(
            actor,
            self.disk,
            self.view,
            self.clock,
            self.send,
            self.send,
            os.urandom,
            None,
            blocks,
            self.cards,
            ExtensionPoint(NoOutsideParties()),
        )
        self.agreements = self.partners.agreements

    def _check_driver(self, driver_id):
        if driver_id in self.blocked:
            raise DriverBlocked(driver_id)

    async def send(self, request, node_id=None):
        action = request.action
        kind = action.kind if isinstance(action, AskPartner) else type(action).__name__
        node_id = node_id or request.point_id
        if not isinstance(action, ReadPoint):
            self.sent.append((kind, node_id))
        assert len(self.sent) < 200, "the node sends without end"
        reply = self.replies[kind]
        return reply(request, node_id) if callable(reply) else reply

    async def stored(self, kind):
        await self.disk.flushed()
        return self.disk.all(kind)

    async def take(self, bill, partner=OWNER):
        return await self.partners.books.take(partner, entry_of(bill), None)


def entry_of(bill):
    return Entry(sequence=bill.number, month=MONTH, bill=bill)
