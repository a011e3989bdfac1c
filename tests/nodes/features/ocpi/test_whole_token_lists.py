"""When a list of tokens counts as whole, and when a broken list is read again. The pages come from the test."""

import asyncio
from types import SimpleNamespace

import pytest

from nodes.domain.ocpi import EMSP, Party, PartyState
from nodes.features.ocpi.client import Reply
from nodes.features.ocpi.token_pull import TokenPull
from nodes.util.supervisor import Supervisor
from tests.nodes.features.ocpi.party import Platform
from tests.nodes.manual_clock import ManualClock, run_ready_tasks

NORTH = Platform("north", "DE-NOR")
LIST_URL = f"{NORTH.base}/tokens"
PARTY = Party(id="north", state=PartyState.CONNECTED, roles=((EMSP, NORTH.owner),), endpoints=(("tokens", LIST_URL),))
MISSING = Reply("HTTP 404", 404)
REFUSED = Reply("HTTP 400", 400)
FAILED = Reply("HTTP 500", 500)


class Rig:
    """A pull of north's tokens. The rig is also the pull's HTTP client and store of tokens."""

    def __init__(self):
        self.supervisor = Supervisor()
        self.stored = []
        self.compared = []
        """The providers whose unlisted tokens have become invalid."""
        self._clock = ManualClock()
        self._pages = asyncio.Queue()
        parties = SimpleNamespace(by_name={PARTY.id: PARTY}, sends_drivers=lambda _name: True)
        self.pull = TokenPull(PARTY.id, self._clock, self.supervisor, parties, self, self)

    async def respond(self, *pages):
        for reply in pages:
            self._pages.put_nowait(reply)
        await run_ready_tasks()
        await self._clock.advance(10)

    async def call(self, *_):
        return await self._pages.get()

    async def refresh(self, _party, token):
        self.stored.append(token.uid)

    def begin_comparison(self, _party, _receiver):
        pass

    async def end_comparison(self, _party, _receiver, owners):
        self.compared += owners


@pytest.fixture
async def rig():
    made = Rig()
    made.pull.begin_anew()
    await run_ready_tasks()
    yield made
    await made.supervisor.stop()
    assert not made.supervisor.failures


def page(*uids, total=None, next_url=None):
    return Reply(None, data=[NORTH.token(uid) for uid in uids], next_url=next_url, total_count=total)


@pytest.mark.parametrize(
    ("pages", "is_whole"),
    [
        pytest.param([page("A", total=1), MISSING], True, id="no page beyond the end"),
        pytest.param([page("A", total=1), REFUSED], True, id="a refusal beyond the end"),
        pytest.param([page("A", total=1), FAILED], False, id="a failure beyond the end"),
        pytest.param([page("A", total=2), MISSING], False, id="fewer tokens than announced"),
        pytest.param([page("A", total=1, next_url=LIST_URL), MISSING], False, id="a dead link"),
        pytest.param([page("A"), page("A")], False, id="an ignored offset"),
        pytest.param([page("A", total=3), page("B", total=2), page()], False, id="a changing total"),
    ],
)
async def test_only_a_list_that_is_certainly_whole_ends_the_unlisted_tokens(rig, pages, is_whole):
    await rig.respond(*pages)
    assert rig.compared == ([NORTH.owner] if is_whole else [])


async def test_a_list_that_breaks_off_is_read_again_within_seconds_only_once(rig):
    await rig.respond(page("A"), FAILED, page("B"), FAILED, page("C"))
    assert rig.stored == ["A", "B"]


async def test_a_page_from_before_a_new_registration_is_dropped(rig):
    rig.pull.begin_anew()
    await rig.respond(page("OLD"), page("NEW"))
    assert rig.stored == ["NEW"]
