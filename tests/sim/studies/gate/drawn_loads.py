"""Draws the histories of load tests with known harms, and makes them the sides of a comparison."""

from dataclasses import dataclass, field
from functools import cache
from itertools import zip_longest
from random import Random
from types import SimpleNamespace

from sim.measure.columns import Operations, Outcome
from sim.measure.load_samples import load_hash
from sim.measure.observations import Observations, Series, request_series, totals_of
from sim.scenario.load import scenario_from_data
from sim.studies.experiments.comparison import compare_sides
from sim.studies.experiments.comparison_sides import Side
from sim.studies.experiments.model import RunRow
from sim.studies.gate.judging import Played

LOAD_S = 20


@dataclass(frozen=True)
class Load:
    """A load, and how the nodes answer. A visit is a search, a reservation and, if that is granted, a cancellation."""

    rate_per_s: float = 20
    users: int = 0
    """If not 0, so many users make one visit after another."""
    is_real: bool = False
    factor: float = 1
    factor_of_reads: float = 1
    late_share: float = 0
    """Share of the requests that take ``late_ms`` more."""
    late_ms: float = 100
    spike: tuple[float, float, float] = (0, 0, 0)
    """Start and end of a time in which requests take so many milliseconds more."""
    stalls: tuple[tuple[float, float], ...] = ()
    error_share: float = 0
    outage: tuple[float, float] = (0, 0)
    """Start and end of a time in which requests fail at once."""
    refused_share: float = 0.1
    refusal: tuple[float, float] = (0, 0)
    """Start and end of a time in which all reservations are refused."""
    finds_points: bool = True
    booking_share: float = 1
    double_share: float = 0
    """Share of the reservations that should have been refused, but are granted."""
    ended_s: float = LOAD_S
    generator_ms: float = 1
    """The load generator's CPU time for a request."""


@dataclass
class History:
    """The requests of one run, each as (kind, due time, milliseconds, outcome)."""

    load: Load
    seed: int
    requests: list
    drivers: list = field(default_factory=list)
    """The sender of each request. Default: each request has its own."""
    visits: list = field(default_factory=list)
    """The time of each visit, and whether the visit wanted a reservation and got none."""
    double_bookings: int = 0
    tags: tuple = ()
    """The tags of each request, if the requests have any."""
    totals: dict = field(default_factory=dict)
    """Figures that come from the nodes' record."""


def draw(load, seed):
    """Draw a run. A real machine is up to 15 % off for the run and for each second, and stalls once for up to 200 ms.

    The same seed brings the same vehicles, but other latencies if anything else differs.
    """
    rng = Random(f"{load} {seed}")
    noise = 0.15 * load.is_real
    machine = 1 + rng.uniform(-noise, noise)
    speeds = [machine * (1 + rng.uniform(-noise, noise)) for _ in range(2 * LOAD_S)]
    hiccup_s = rng.uniform(0, LOAD_S)
    stalls = [*load.stalls, (hiccup_s, hiccup_s + load.is_real * rng.uniform(0, 0.2))]
    restart_s = load.outage[1] + load.is_real * bool(load.outage[1]) * rng.uniform(0, 1)
    history = History(load, seed, [])

    def ask(kind, due_s):
        ms = rng.lognormvariate(0.7 if kind == "read" else 1.4, 0.5) * speeds[int(due_s)] * load.factor
        ms *= load.factor_of_reads if kind == "read" else 1
        ms += load.late_ms * (rng.random() < load.late_share) + load.spike[2] * (load.spike[0] <= due_s < load.spike[1])
        ms += sum(1000 * (until_s - due_s) for from_s, until_s in stalls if from_s <= due_s < until_s)
        outcome = Outcome.ACCEPTED
        if rng.random() < load.error_share or load.outage[0] <= due_s < restart_s:
            outcome = Outcome.UNAVAILABLE
            ms = 0.3
        elif kind == "reserve" and (rng.random() < load.refused_share or load.refusal[0] <= due_s < load.refusal[1]):
            is_double = rng.random() < load.double_share
            history.double_bookings += is_double
            outcome = Outcome.ACCEPTED if is_double else Outcome.REFUSED
        history.requests.append((kind, due_s, ms, outcome))
        history.drivers.append(len(history.visits))
        return outcome, due_s + ms / 1000

    def visit(began_s, *, books):
        at_s = began_s
        is_served = not books
        for kind in ("read", "reserve", "cancel") if books and load.finds_points else ("read",):
            outcome, at_s = ask(kind, at_s)
            if outcome != Outcome.ACCEPTED:
                break
            is_served |= kind == "reserve"
        history.visits.append((began_s, not is_served))
        return at_s

    for user in range(load.users or 1):
        plans = Random(f"{seed} {user}")
        at_s = plans.uniform(0, 0.1)
        while at_s < load.ended_s:
            ended_s = visit(at_s, books=plans.random() < load.booking_share)
            at_s = ended_s + plans.uniform(0.1, 0.3) if load.users else at_s + plans.expovariate(load.rate_per_s)
    return history


@cache
def _scenario(rate_per_s, users):
    fleet = {"users": users} if users else {"rate_per_s": rate_per_s}
    return scenario_from_data(
        {"name": "drawn", "time": {"duration_s": LOAD_S, "scale": 1}, "fleet": fleet}, ""
    ).scenario


def observed(history):
    load = history.load
    operations = Operations()
    for number, ((kind, due_s, ms, outcome), tags) in enumerate(
        zip_longest(history.requests, history.tags, fillvalue={})
    ):
        due_ns = round(due_s * 1e9)
        node, owner = (tags.get(name, "server1") for name in ("node", "owner"))
        sender = {
            "owner": owner,
            "is_forwarded": node != owner,
            "vehicle": history.drivers[number] if history.drivers else number,
        }
        row = operations.send(kind, node, tags.get("point", ""), due_ns, due_ns, tags.get("class", ""), **sender)
        operations.complete(row, outcome, tags.get("error", "window-taken"), round(due_s * 1e9 + ms * 1e6))
    is_aborted = load.ended_s < LOAD_S
    recording = SimpleNamespace(
        operations=operations,
        begin=SimpleNamespace(scale=1, users=load.users),
        end=SimpleNamespace(aborted_by="p95 < 1s" if is_aborted else None, ended_early_s=load.ended_s),
        is_cut_short=is_aborted,
        resources=[SimpleNamespace(name="vehicles", cpu_s=load.generator_ms * len(operations) / 1000)],
    )
    scenario = _scenario(load.rate_per_s, load.users)
    visits = (
        (at_s / LOAD_S, number, is_unserved, ("visit",)) for number, (at_s, is_unserved) in enumerate(history.visits)
    )
    totals = totals_of(scenario, recording, None) | history.totals
    return Observations(request_series(scenario, recording), Series.of(visits), Series(), Series(), Series(), totals)


@dataclass(frozen=True)
class DrawnSide(Side):
    """A side whose observations are in memory."""

    drawn: Played | None = None

    def played(self):
        return self.drawn


def side_of(*histories):
    """Return one run, or a sweep of several runs, as a side."""
    load = histories[0].load
    side = DrawnSide(
        "drawn",
        [RunRow(history.seed, "PASS", "", None, 0, True, None, "", {}) for history in histories],
        mode="local" if load.is_real else "virtual",
        is_load_test=True,
        load_hashes=frozenset({load_hash(_scenario(load.rate_per_s, load.users))}),
        drawn=Played(list(map(observed, histories)), sum(history.double_bookings for history in histories), LOAD_S),
    )
    return {"": side}


def gate(before, after, tolerance=None):
    """Compare two lists of histories."""
    return compare_sides(side_of(*before), side_of(*after), tolerance)
