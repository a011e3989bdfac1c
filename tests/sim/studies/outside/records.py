"""Builds the record of a run by hand, and a bench whose adapter needs no connection."""

from itertools import count

from sim.measure.columns import Outcome
from sim.scenario.race import RaceSettings
from sim.studies.outside.adapter import Adapter
from sim.studies.outside.http import Exchange
from sim.studies.outside.record import Call, Point, Race, Reading
from sim.studies.outside.servers import Servers
from sim.studies.outside.supply import Supply
from sim.studies.outside.trial import Bench

OWNER = "http://owner.example"
OTHER = "http://other.example"
_OUTCOMES = {200: Outcome.ACCEPTED, 401: Outcome.REFUSED, 409: Outcome.REFUSED}
_NUMBERS = count()


def point(name="p1", **fields):
    return Point(name, OWNER, name, **fields)


def exchange(status, sent_s=0, done_s=1):
    request = {"method": "POST", "target": OWNER, "path": "/", "body": None, "sent_headers": {}}
    return Exchange(**request, status=status, sent_s=sent_s, done_s=done_s)


def call(function, status, sent_s=0, *, points=(), target=OWNER, result=None):
    """Return a call of a new driver that takes a second."""
    made = Call(function, target, list(points), "A", name=f"driver-{next(_NUMBERS)}", result=result)
    made.sent_s = sent_s
    made.done_s = sent_s + 1
    made.exchanges.append(exchange(status, made.sent_s, made.done_s))
    made.outcome = _OUTCOMES.get(status, Outcome.UNKNOWN)
    return made


def booking(status, *points, sent_s=0):
    """Record a reservation of one point, or a trip over several points."""
    made = call("reserve" if len(points) == 1 else "trip", status, sent_s, points=points)
    for stop in points:
        stop.bookings.append(made)
    return made


def cancel(won, sent_s, status=200):
    if status != 409:
        won.given_up_s = sent_s
    won.cancellations[won.points[0]] = call("cancel", status, sent_s, points=won.points)


def reading(listed, value, status=200):
    """Return the reading of a list that is asked after all bookings. A value of None leaves the point out."""
    return Reading.of(call("taken", status, 100, result={listed.id: value}), listed)


def race(kind, *attempts, **fields):
    points = list(dict.fromkeys(stop for attempt in attempts for stop in attempt.points))
    return Race(kind, OWNER, **{"through": [OWNER], "points": points, "attempts": list(attempts)} | fields)


def returning(*results):
    """Return an adapter's function that gives the results in turn, or raises a result that is an exception."""
    remaining = iter(results)

    async def function(_http, *_arguments):
        result = next(remaining)
        if isinstance(result, Exception):
            raise result
        return result

    return function


async def reserve_window(_http, _point, _driver, start, end):
    """Grant a window. The run recognises such an adapter by the names of the last two parameters."""
    return start, end


def bench_of(**functions):
    """Return a bench for an adapter that seems to speak its own protocol."""
    adapter = Adapter("adapter.py", has_imports=True, **{"reserve": returning()} | functions)
    servers = Servers(None, None, [OWNER], adapter, RaceSettings())
    return Bench(servers, Supply(servers), [], tried={OWNER: point()})


async def bench_with(places, **functions):
    """Return a bench that has loaded the server's existing points, followed by those points."""
    bench = bench_of(points=returning(places), **functions)
    await bench.supply.load(OWNER)
    return bench, *bench.servers.points
