"""P13: no circuit is overloaded.

The truth is what the meters of stations and vehicles counted, and the site's definition. Of a node, only its alerts are read.

A connector is *unmanaged* until a profile that its station accepted has been in force. Then it *obeys* while it offers
no more than these profiles allow, and *disobeys* otherwise.

- ``overload``: the connectors that obey or are unmanaged exceed a limit, and one that obeys has more than its reserved
  share.
- ``overload-lasts``: the same with those that disobey, for more than 300 s in which the node can talk to all stations
  of the site. Up to 10 % and 1 A of a station's excess are deducted, as they can't be told from a high voltage.
- ``handed-on``: such an overload begins because a car is raised, although the meters of those that disobey have shown
  their power for 300 s in which the node could talk to all stations.
- ``limit-removed``: an unmanaged connector gives more than an installer's profile had allowed.
- ``not-limited``: a station that takes some form of profile is unmanaged after the node could talk to all for 300 s.
- ``standstill``: a car that may charge and wants to has taken nothing for 15 minutes, although no other car does, the limits
  have room for 11 A, all stations are connected, and the node has no alert about the site's points.
- ``power-withheld``: a car has been offered nothing for 15 minutes, although no other car is, the limits have room, and
  all stations are connected and obey.

All but the first need a virtual run, and a site whose points are all stations'. Where stations that don't obey exceed a
limit alone, the node can only cut the others to their reserved shares: P13 passes, and its note has the longest such
overload. Where a limit changes, a station whose clock is wrong by more than 50 s counts as disobeying, and a site is
checked only until its node's clock is wrong by 10 s.

P13 doesn't check changes of a site's definition during a run.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import pairwise
from math import inf

from sim.audit.site_power.sites import NOTICE_S, AuditedSite, Draw, Fuse
from sim.audit.verdicts import Findings
from sim.audit.violation_story import civil
from sim.audit.whole_run import WholeRun, of_run

_ROUNDING_W = 1.0
"""Rounding tolerance on each vehicle's power."""
_ROUNDING_S = 0.005
"""Rounding tolerance on times: stations count whole milliseconds, each by its own clock."""
_VOLTAGE_TOLERANCE = 1.1
"""Factor by which a station that keeps its ampere limit takes more power at the highest permitted voltage (EN
50160).
"""
_WITHHELD_S = 900.0
_IDLE_CHECKS = {
    "withheld": ("power-withheld", 6, "was offered", "all obeyed"),
    "standstill": ("standstill", 11, "took", "the node had no alert"),
}
"""Checks for idle vehicles, by type of line: the check's name, the amperes that must fit, and words for the message."""
_USING_ALL_POWER = ("fair", "first_come", "earliest_deadline", "least_laxity", "equal_share")
_DRAWS_SHOWN = 12
_CONDUCTS = {"obeys": "obeys", "disobeys": "disobeys its profiles", "unmanaged": "has no profile yet"}


@dataclass(slots=True)
class _Overload:
    """A time in which a fuse carried too much, with the state at its beginning."""

    fuse: int
    from_s: float
    until_s: float
    limit_w: float
    draws: Sequence[Draw]


@of_run
def check_power(run: WholeRun, findings: Findings) -> None:
    """Check promise P13."""
    if not run.sites:
        findings.notes.append("no site has a limit")
    for site in run.sites:
        check_site(site, findings)


def check_site(site: AuditedSite, findings: Findings) -> None:
    """Check one site."""
    wrong_clocks_s = [line["from_s"] for line in site.of("wrong_clock") if site.depends_on_clocks]
    end_s = min(wrong_clocks_s, default=inf)
    if wrong_clocks_s:
        findings.notes.append(f"{site.name} is checked until {end_s:.0f} s, when its node's clock went wrong")
    found = _overloads(site, end_s, findings)
    for overload in found["overload"]:
        if overload.until_s - overload.from_s > _ROUNDING_S:
            _report(site, "overload", overload, "", findings)
    for overload in found["avoidable"]:
        talking_s = (
            min(until_s, overload.until_s) - max(from_s, overload.from_s) for from_s, until_s in site.reachable
        )
        if (longest_s := max(talking_s, default=0)) > NOTICE_S:
            detail = (
                f". For {longest_s:.0f} s of these the node could talk to all stations; {NOTICE_S:.0f} s are allowed"
            )
            _report(site, "overload-lasts", overload, detail, findings)
    longest_s = max((overload.until_s - overload.from_s for overload in found["any"]), default=0)
    if longest_s >= 1 and not findings.violation_count:
        findings.notes.append(
            f"stations that didn't obey overloaded {site.name}, for at most {longest_s:.0f} s at a time"
        )
    for overload in found["avoidable"]:
        if _is_handed_on(site, overload):
            _report(site, "handed-on", overload, ", because a car was raised beside one that disobeyed", findings)
    _check_unmanaged(site, findings)
    _check_withheld(site, end_s, findings)


def _could_talk(site: AuditedSite, at_s: float) -> bool:
    """Whether the node has been able to talk to all stations for ``NOTICE_S``, the time to notice and act, by
    ``at_s``.
    """
    return any(from_s + NOTICE_S <= at_s <= until_s for from_s, until_s in site.reachable)


def _is_handed_on(site: AuditedSite, overload: _Overload) -> bool:
    at_s = overload.from_s

    def drawn_w(point: str, before_s: float) -> float:
        then_s = at_s - before_s
        return sum(
            draw.power_w(then_s) for draw in site.draws if draw.point == point and draw.from_s <= then_s < draw.until_s
        )

    raised = (draw for draw in overload.draws if draw.conduct == "obeys" and draw.from_s == at_s)
    disobeying = [draw for draw in overload.draws if draw.conduct == "disobeys"]
    return (
        bool(disobeying)
        and _could_talk(site, at_s)
        and any(draw.first_w > max(draw.reserved_w, drawn_w(draw.point, 1)) + _ROUNDING_W for draw in raised)
        and all(
            drawn_w(draw.point, before_s) >= draw.power_w(at_s)
            for draw in disobeying
            for before_s in range(0, int(NOTICE_S), 10)
        )
    )


def _check_unmanaged(site: AuditedSite, findings: Findings) -> None:
    """Check that joining a site removes no limit from a station, and limits every station that takes profiles."""
    for draw in (draw for draw in site.draws if draw.conduct == "unmanaged"):
        since = f"from {_when(site, draw.from_s)} on"
        if draw.first_w > draw.own_limit_a * draw.ampere_w + _ROUNDING_W:
            message = (
                f"{draw.point} gave {draw.first_w:,.0f} W {since}; its installer had limited it to {draw.own_limit_a} A"
            )
            findings.violated("limit-removed", draw.point, message)
        elif draw.takes_profiles and _could_talk(site, draw.from_s):
            message = f"{draw.point} charged without a limit of the site {since}, although its station takes profiles"
            findings.violated("not-limited", draw.point, message)


def _moments(site: AuditedSite, end_s: float) -> Iterator[tuple[float, float, list[float], list[Draw]]]:
    """Yield each time span in which power flows and can only fall, with the limits and the draws in it."""
    waiting = sorted(site.draws, key=lambda draw: -draw.from_s)
    edges = {edge for draw in waiting for edge in (draw.from_s, draw.until_s)}.union(site.limit_changes_s, [end_s])
    draws: list[Draw] = []
    limits_w: list[float] = []
    changes_before = -1
    for from_s, until_s in pairwise(sorted(edge for edge in edges if edge <= end_s)):
        draws = [draw for draw in draws if draw.until_s > from_s]
        while waiting and waiting[-1].from_s <= from_s:
            draws.append(waiting.pop())
        if not draws:
            continue
        if (changes := bisect_right(site.limit_changes_s, from_s)) != changes_before:
            changes_before = changes
            limits_w = site.limits_w((from_s + until_s) / 2)
        yield from_s, until_s, limits_w, draws


def _overloads(site: AuditedSite, end_s: float, findings: Findings) -> dict[str, list[_Overload]]:
    """Return the overloads by kind.

    ``any``: all overloads. ``avoidable``: a vehicle that obeys had more than its reserved share meanwhile, so the node
    could have lowered the load. ``overload``: an avoidable overload that remains without the stations that disobey.
    """
    found: dict[str, list[_Overload]] = {"any": [], "avoidable": [], "overload": []}
    last: dict[tuple[str, int], _Overload] = {}
    for from_s, until_s, limits_w, draws in _moments(site, end_s):
        findings.checked += len(limits_w)
        loads_w = _loads_w(draws, from_s, len(limits_w))
        for fuse in (number for number, limit_w in enumerate(limits_w) if loads_w[number] > limit_w):
            through = [draw for draw in draws if fuse in draw.shares]
            for kind in _kinds(through, fuse, limits_w[fuse], from_s, until_s):
                if (before := last.get((kind, fuse))) is not None and before.until_s == from_s:
                    before.until_s = until_s
                else:
                    last[kind, fuse] = _Overload(fuse, from_s, until_s, limits_w[fuse], through)
                    found[kind].append(last[kind, fuse])
    return found


def _loads_w(draws: Sequence[Draw], at_s: float, fuses: int) -> list[float]:
    loads_w = [0.0] * fuses
    for draw in draws:
        power_w = draw.power_w(at_s) - _ROUNDING_W
        for fuse, share in draw.shares.items():
            loads_w[fuse] += share * power_w
    return loads_w


def _kinds(draws: Sequence[Draw], fuse: int, limit_w: float, from_s: float, until_s: float) -> Iterator[str]:
    """Yield the kinds of an overload at the start of a time span. Kinds judged by duration must last for the whole
    span.
    """

    def is_over(counted: Sequence[Draw], at_s: float) -> bool:
        return sum(draw.shares[fuse] * (draw.power_w(at_s) - _ROUNDING_W) for draw in counted) > limit_w

    is_avoidable = any(
        draw.conduct == "obeys" and draw.power_w(from_s) > draw.reserved_w + _ROUNDING_W for draw in draws
    )
    if is_avoidable and is_over([draw for draw in draws if draw.conduct != "disobeys"], from_s):
        yield "overload"
    if is_over(draws, until_s):
        yield "any"
    if is_avoidable and sum(draw.shares[fuse] * _evident_w(draw, until_s) for draw in draws) > limit_w:
        yield "avoidable"


def _evident_w(draw: Draw, at_s: float) -> float:
    """Return a vehicle's power, less the excess over the limit that a disobeying station's readings would not
    reveal.
    """
    power_w = draw.power_w(at_s) - _ROUNDING_W
    return max(0.0, power_w - draw.ampere_w) / _VOLTAGE_TOLERANCE if draw.conduct == "disobeys" else power_w


def _report(site: AuditedSite, check: str, overload: _Overload, detail: str, findings: Findings) -> None:
    fuse = site.fuses[overload.fuse]
    at_s = overload.from_s
    draws = sorted(overload.draws, key=lambda draw: -draw.from_s)
    loads_w = [draw.shares[overload.fuse] * draw.power_w(at_s) for draw in draws]
    where = "the grid connection" if fuse.circuit is None else f"circuit {fuse.circuit}"
    message = (
        f"{where if fuse.phase is None else f'{fuse.phase} of {where}'} of {site.name} carried "
        f"{_amount(site, fuse, sum(loads_w))} at {_when(site, at_s)}, above its limit of {_amount(site, fuse, overload.limit_w)}, "
        f"for {overload.until_s - at_s:.1f} s{detail}"
    )
    lines = [
        f"meter of {draw.point}: {_amount(site, fuse, load_w)} since {draw.from_s:.3f} s; it {_CONDUCTS[draw.conduct]}"
        for draw, load_w in zip(draws[:_DRAWS_SHOWN], loads_w, strict=False)
    ]
    if len(draws) > _DRAWS_SHOWN:
        lines.append(f"and {len(draws) - _DRAWS_SHOWN} more points, whose power changed earlier")
    if overload.limit_w != fuse.rated_w:
        lines.append(
            f"rated {_amount(site, fuse, fuse.rated_w)}; a schedule, the building or the grid operator set the limit"
        )
    findings.violated(check, draws[0].point, message, facts=lines)


def _amount(site: AuditedSite, fuse: Fuse, power_w: float) -> str:
    return f"{power_w:,.0f} W" if fuse.phase is None else f"{power_w / site.voltage_v:,.1f} A"


def _when(site: AuditedSite, at_s: float) -> str:
    return f"{at_s:.3f} s ({civil(round((site.start_s + at_s) * 1000))[:-4]} UTC)"


def _check_withheld(site: AuditedSite, end_s: float, findings: Findings) -> None:
    """Check that no vehicle waits at an idle site with enough power: giving no power at all would never overload."""
    if site.definition.get("scheduler", "fair") not in _USING_ALL_POWER:
        return
    for kind, (check, least_a, what, although) in _IDLE_CHECKS.items():
        for line in site.of(kind):
            point = line["point"]
            from_s = line["from_s"]
            until_s = min(line["until_s"], end_s)
            if until_s - from_s > _WITHHELD_S and _has_room(site, point, least_a, until_s - _WITHHELD_S, until_s):
                message = (
                    f"{point} {what} nothing for {until_s - from_s:.0f} s from {_when(site, from_s)} on, like all vehicles of "
                    f"{site.name}, although its limits had room, all stations were connected, and {although}"
                )
                findings.violated(check, point, message)


def _has_room(site: AuditedSite, point: str, least_a: int, from_s: float, until_s: float) -> bool:
    """Whether the point's minimum and all reserved shares always fitted. Limits that the node was told aren't judged."""
    if site.of("grid_limit") or site.of("meter"):
        return False
    stated_w = (definition.get("min_power_w") or 0 for definition in (site.definition, *site.points.values()))
    least_w = max(least_a * site.voltage_v * len(site.phases_of(point)), *stated_w)
    needed_w = dict.fromkeys(site.shares_of(point), 0.0)
    for taker, power_w in (
        (point, least_w),
        *((name, entry.get("reserved_w", 0)) for name, entry in site.points.items()),
    ):
        for fuse, share in site.shares_of(taker).items():
            if fuse in needed_w:
                needed_w[fuse] += share * power_w
    changes_s = site.limit_changes_s
    times_s = from_s, *changes_s[bisect_left(changes_s, from_s) : bisect_left(changes_s, until_s + NOTICE_S)]
    return all(limits_w[fuse] >= needed_w[fuse] for limits_w in map(site.limits_w, times_s) for fuse in needed_w)
