"""The safety rule against a model of stations that obey, with lost calls, slow clocks and slow cars."""

from collections.abc import Callable
from dataclasses import replace
from random import Random
from typing import Any

import pytest

from nodes.domain.sites.allotment import Allotment, Grant
from nodes.features.site_power import safety
from nodes.features.site_power.safety import CLOCK_ERROR_MS, REACTION_MS, Count, Outcome

MAX_W = 16
LOADS = (((0, 1.0),), ((0, 1.0), (1, 1.0)), ((0, 1.0), (1, 1.0)))
"""The last two points share a circuit."""
FALLS_S = 300
STEP_MS = 10_000


def _lowest(_from_s: float, until_s: float) -> tuple[float, float]:
    return 30 if until_s <= FALLS_S else 12, 18


def _is_overloaded(seed: int) -> bool:
    """Send random grants whenever the rule allows it. Returns whether the stations ever offer more than a limit."""
    random = Random(seed)
    allotments = [Allotment(id=f"n.p{number}", default_w=random.choice((0, 3))) for number in range(len(LOADS))]
    defaults = [allotment.default_w or 0 for allotment in allotments]
    applied: list[list[tuple[int, Grant]]] = [[] for _ in LOADS]
    acknowledged: list[tuple[int, int, int]] = []
    for now_ms in range(0, 2_000 * FALLS_S, STEP_MS):
        for at_ms, point, number in acknowledged:
            if at_ms + REACTION_MS == now_ms:
                allotments[point] = safety.followed(allotments[point], number)
        point = random.randrange(len(LOADS))
        power_w = random.randint(0, MAX_W)
        until_ms = 1000 * FALLS_S - random.choice((0, safety.margin_ms()))
        tail_w = random.randint(0, power_w // 2)
        grant = Grant(
            number=allotments[point].number + 1, session_id="s", power_w=power_w, until_ms=until_ms, tail_w=tail_w
        )
        counts = [safety.count(allotment, MAX_W, loads) for allotment, loads in zip(allotments, LOADS, strict=True)]
        sent = safety.with_grant(allotments[point], grant)
        if safety.fits(counts.pop(point), safety.count(sent, MAX_W, LOADS[point]), counts, _lowest, now_ms):
            outcome = random.choice(list(Outcome))
            allotments[point] = safety.after_call(sent, grant, outcome)
            if outcome is Outcome.ACCEPTED or (outcome is Outcome.UNKNOWN and random.random() < 0.5):
                applied[point].append((now_ms, grant))
            if outcome is Outcome.ACCEPTED:
                acknowledged.append((now_ms, point, grant.number))
        drawn = [Count(loads, _drawn_w(*each, now_ms)) for loads, *each in zip(LOADS, applied, defaults, strict=True)]
        if min(safety.left(_lowest(now_ms / 1000, now_ms / 1000 + 1), drawn, now_ms)) < 0:
            return True
    return False


def _drawn_w(applied: list[tuple[int, Grant]], default_w: int, now_ms: int) -> int:
    """Return the most that a car draws which follows a raise at once and a cut late, at a station with a slow clock."""

    def offered_w(time_ms: int) -> int:
        grant = next((grant for at_ms, grant in reversed(applied) if at_ms <= time_ms), None)
        if grant is None or grant.until_ms is None:
            return default_w
        return grant.power_w if time_ms - CLOCK_ERROR_MS < grant.until_ms else grant.tail_w

    return max(offered_w(time_ms) for time_ms in range(now_ms - REACTION_MS, now_ms + 1, STEP_MS))


@pytest.mark.slow
def test_stations_that_obey_never_exceed_a_limit() -> None:
    assert [seed for seed in range(60) if _is_overloaded(seed)] == []


_after_call = safety.after_call
BUGS: dict[str, Callable[..., Any]] = {
    "with_grant": lambda allotment, grant: replace(allotment, number=grant.number, grants=(grant,)),
    "floor_w": lambda _allotment, _max_w: 0,
    "margin_ms": lambda: 0,
    "after_call": lambda allotment, grant, outcome: _after_call(
        allotment, grant, Outcome.NOT_SENT if outcome is Outcome.UNKNOWN else outcome
    ),
}


@pytest.mark.parametrize("name", BUGS)
def test_each_part_of_the_rule_is_needed(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(safety, name, BUGS[name])
    assert any(_is_overloaded(seed) for seed in range(60))


def test_a_cut_fits_while_a_limit_is_exceeded_and_a_raise_on_another_phase_too() -> None:
    on_first = ((0, 1.0),)
    on_second = ((1, 1.0),)
    others = [Count(on_first, 40)]
    assert safety.fits(Count(on_first, 16), Count(on_first, 6), others, _lowest, 0)
    assert not safety.fits(Count(on_first, 6), Count(on_first, 7), others, _lowest, 0)
    assert safety.fits(Count(on_second, 0), Count(on_second, 16), others, _lowest, 0)


def test_repetitions_without_a_response_do_not_pile_up() -> None:
    allotment = Allotment(id="n.p1", default_w=0)
    for number in range(1, 5):
        grant = Grant(number=number, session_id="s", power_w=6, tail_w=6)
        allotment = safety.after_call(safety.with_grant(allotment, grant), grant, Outcome.UNKNOWN)
    assert [grant.number for grant in allotment.grants] == [4]
