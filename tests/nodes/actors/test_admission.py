"""Which requests a turn of the event loop begins, lets wait, or refuses."""

from dataclasses import dataclass, field

import pytest

from nodes.actors.admission import Admission, Source
from nodes.config import Limits, NodeConfig
from nodes.errors import NodeBusy, PointBusy

BURST = 8
TURN_S = 0.01
"""With ``BURST``, a capacity of 800 requests a second."""


@dataclass
class Caller:
    loop: Loop
    has_left: bool = False
    ends: list = field(default_factory=list)
    ended_s: float | None = None

    def is_gone(self):
        return self.has_left

    def begin(self, _waited_s):
        self.ends.append("begun")
        self.ended_s = self.loop.now_s

    def refuse(self, error):
        self.ends.append(type(error))
        self.ended_s = self.loop.now_s


class Loop:
    """A clock whose timers fire in turns of equal length."""

    def __init__(self, **limits):
        self.now_s = 0.0
        self.timers = []
        self.has_backlog = False
        config = NodeConfig("a", limits=Limits(mailbox_burst=BURST, **limits))
        self.admission = Admission(config, self, lambda: self.has_backlog)

    def monotonic_s(self):
        return self.now_s

    def call_later_s(self, delay_s, callback):
        self.timers.append((self.now_s + delay_s, callback))

    def run(self, seconds=TURN_S):
        for _ in range(round(seconds / TURN_S)):
            self.now_s += TURN_S
            due = [callback for due_s, callback in self.timers if due_s <= self.now_s]
            self.timers = [timer for timer in self.timers if timer[0] > self.now_s]
            for callback in due:
                callback()

    def ask(self, count, point="a.hot", source=Source.CLIENT, timeout_ms=None, is_change=False):
        callers = [Caller(self) for _ in range(count)]
        for caller in callers:
            if self.admission.try_begin():
                caller.begin(0.0)
            else:
                self.admission.enqueue(caller, source, point, timeout_ms, is_change=is_change)
        return callers


def ends(callers):
    return [end for caller in callers for end in caller.ends]


def test_a_burst_is_begun_in_order_and_in_equal_parts_and_leaves_nothing_behind():
    loop = Loop()
    callers = loop.ask(3_200)
    assert (loop.admission.waiting, loop.admission.waiting_by_point()) == (3_192, {"a.hot": 3_192})
    loop.run(5)
    assert ends(callers) == ["begun"] * 3_200
    assert [round(caller.ended_s / TURN_S) for caller in callers] == [number // BURST for number in range(3_200)]
    assert (loop.timers, loop.admission.waiting_by_point()) == ([], {})


def test_a_quiet_node_begins_every_request_at_once():
    loop = Loop()
    for _ in range(5 * BURST):
        assert ends(loop.ask(1)) == ["begun"]
        loop.run()


def test_a_standing_queue_refuses_early_what_would_be_late_and_a_later_burst_is_absorbed_again():
    loop = Loop()
    loop.ask(4_000, timeout_ms=60_000)
    loop.run(2.5)
    late, in_time = loop.ask(1, timeout_ms=3_000) + loop.ask(1, timeout_ms=4_000)
    loop.run(0.3)
    assert late.ends == [NodeBusy]
    loop.run(3)
    assert (in_time.ends, loop.admission.refused) == (["begun"], 1)
    burst = loop.ask(3_400)
    loop.run(5)
    assert set(ends(burst)) == {"begun"}


@pytest.mark.parametrize(("point", "source"), [("a.other", Source.CLIENT), *((None, source) for source in Source)])
def test_other_requests_overtake_a_crowd(point, source):
    loop = Loop()
    loop.ask(1_000)
    other = loop.ask(1, point, source)
    loop.run()
    assert ends(other) == ["begun"]


def test_peers_get_a_larger_share_but_cannot_starve_clients():
    loop = Loop()
    peers = loop.ask(1_000 + BURST, source=Source.PEER)[BURST:]
    clients = loop.ask(1_000)
    loop.run(1)
    assert (len(ends(peers)), len(ends(clients))) == (640, 160)


def test_callers_who_have_gone_take_no_turn_and_get_no_refusal():
    loop = Loop(mailbox_capacity=100)
    gone = loop.ask(200)[BURST:]
    last = gone.pop(99)
    for caller in gone:
        caller.has_left = True
    loop.run()
    assert (ends(gone), last.ends) == ([], ["begun"])


def test_a_backlog_holds_up_only_the_requests_for_this_nodes_points_and_until_their_deadline():
    loop = Loop()
    loop.has_backlog = True
    impatient = loop.ask(1, timeout_ms=1_000)
    held = loop.ask(50) + loop.ask(1, None, is_change=True)
    passing = loop.ask(1, "b.point", is_change=True) + loop.ask(1, None)
    loop.run(1)
    assert (ends(impatient), ends(held), ends(passing)) == ([NodeBusy], [], ["begun"] * 2)
    loop.run(3)
    loop.has_backlog = False
    loop.run(0.1)
    assert ends(held) == ["begun"] * 51


@pytest.mark.parametrize(("limit", "error"), [("mailbox_capacity", PointBusy), ("requests_max", NodeBusy)])
def test_a_limit_counts_the_waiting_requests_and_its_refusals_do_not_fill_a_turn(limit, error):
    loop = Loop(**{limit: 10})
    callers = loop.ask(200)
    elsewhere = loop.ask(20, "b.point")
    loop.run()
    assert ends(callers).count(error) == 4 * BURST
    loop.run(1)
    assert ends(callers) == ["begun"] * (BURST + 10) + [error] * (190 - BURST)
    assert ends(elsewhere) == ["begun"] * 20


def test_long_turns_lower_the_share_to_a_quarter_and_short_turns_restore_it():
    loop = Loop()
    waiting = loop.ask(100)[BURST:]
    begun = []
    for longer_s in (0.2, 0.2, 0.2, 0.06, 0, 0, 0):
        loop.now_s += longer_s
        loop.run()
        begun.append(len(ends(waiting)) - sum(begun))
    assert begun == [4, 2, 2, 2, 4, 8, 8]


def test_a_new_request_does_not_overtake_the_requests_that_a_backlog_has_held_up():
    loop = Loop()
    loop.has_backlog = True
    loop.ask(1)
    loop.has_backlog = False
    assert ends(loop.ask(1)) == []


@pytest.mark.parametrize(("timeout_ms", "last_begin_s"), [(2_050, 1.4), (500, 0.1)])
def test_a_request_begins_only_if_six_turns_are_left_or_it_has_hardly_waited(timeout_ms, last_begin_s):
    loop = Loop()
    callers = loop.ask(200, timeout_ms=timeout_ms)
    for _ in range(30):
        loop.now_s += 0.09
        loop.run()
    assert max(each.ended_s for each in callers if each.ends == ["begun"]) == pytest.approx(last_begin_s)


def test_a_crowd_whose_first_drivers_have_gone_is_not_starved_by_lone_drivers():
    loop = Loop()
    crowd = loop.ask(1_010)
    for caller in crowd[:1_000]:
        caller.has_left = True
    loop.has_backlog = True
    loop.run(0.1)
    loop.has_backlog = False
    for _ in range(10):
        loop.ask(BURST, None, is_change=True)
        loop.run()
    assert ends(crowd[1_000:]) == ["begun"] * 10
