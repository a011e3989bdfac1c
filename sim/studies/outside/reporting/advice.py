"""The usual cause of each kind of violation, and its remedy."""

from typing import NamedTuple

from sim.studies.outside.checks import SAME_ID, Check, Violation


class Advice(NamedTuple):
    """The usual cause of a broken promise, and the change to the server that fixes the cause."""

    cause: str
    remedy: str


ADVICE = {
    Check.CHECKED: Advice(
        "The server stores a booking without looking for one that conflicts with it, or its comparison misses a case.",
        "Refuse a booking of a full point with status 409. Two time windows conflict if each begins before the other ends. "
        "Compare instants, not texts or dates, with all bookings that aren't over, and also when a booking is moved.",
    ),
    Check.ONE_WINNER: Advice(
        "The server checks that the point is free, and stores the booking in a second step. Another request passes the check "
        "between the two steps. With several servers, each may decide by its own copy of the point.",
        "Make check and write one step: a conditional UPDATE or a unique constraint in the database, or one lock around both "
        "if there is only one process. Let only the point's owner decide.",
    ),
    Check.RELEASED_ONCE: Advice(
        "A timer, a clean-up or a repeated message frees the point again, without looking at who holds the point by then.",
        "Free a place only if the cancelled reservation still holds it: compare the reservation's id in the same step.",
    ),
    Check.REPEATED: Advice(
        "The server frees a place for each request, without looking at whether the reservation still holds that place.",
        "Free a place only in the step that changes a reservation from active to cancelled. Let a repeated booking leave "
        "the first booking as it is.",
    ),
    Check.KEPT: Advice(
        "Each request loads and saves the bookings of all points, such as one file, but locks only its own point. Or two "
        "bookings get the same id, such as the time of day.",
        "Hold one lock from loading the shared data to saving it, or store each booking as a row of a database, and "
        "let the database choose its id.",
    ),
    Check.NO_HANG: Advice(
        "Two requests take the same locks in different orders, or an exception leaves a lock held or ends the process.",
        "Take locks in one order, release them in a with or finally block, and hold none while waiting for another server. "
        "The server's log may show an exception.",
    ),
    Check.DURABLE: Advice(
        "Bookings are only in memory, are written after the response, or are in a file that a crash leaves half written. "
        "If the server didn't start again, its log says why.",
        "Commit each booking to a database before the response. Replace a file by renaming a complete new one, and don't "
        "reset the data at the start.",
    ),
    Check.WHOLE_TRIPS: Advice(
        "The server books a trip's stops one after the other, and doesn't undo the earlier stops when a later one is full.",
        "Book all stops in one transaction. Across servers, first hold every stop, and then confirm all or release all.",
    ),
    Check.WHOLE_AFTER_CRASH: Advice(
        "The server that coordinates a trip keeps the trip's progress only in memory, so nobody undoes a stop after a crash.",
        "Store the trip before its first stop is booked. At each start, complete or undo the trips that are unfinished.",
    ),
    Check.FAIR_REFUSAL: Advice(
        "Every request gives way when it sees another request, or a lock is not released after a refusal.",
        "Let a request wait for the lock or try again, and refuse a driver only if the point is booked.",
    ),
    Check.LISTED: Advice(
        "The list comes from a cache or from another table, or a concurrent write has overwritten the booking.",
        "Build the list from the data that decides bookings, and commit a booking before the response.",
    ),
    Check.SYNCED: Advice(
        "A change is not sent to the other servers, or its message is lost and never repeated.",
        "Send every change, and compare the lists with the owner's from time to time. If they are only slow, raise race.sync_s.",
    ),
    Check.FREED: Advice(
        "The cancellation ends the reservation, but leaves the point's flag or counter, or the check counts cancelled reservations.",
        "Free the place in the transaction that ends the reservation. Check that the adapter's cancel names the right one.",
    ),
    Check.NO_CRASH: Advice(
        "The request that loses raises an exception, and the server doesn't catch it, or turns it into status 500.",
        "Catch the exception, which the server's log should show, undo what the request has changed, and respond with status 409.",
    ),
}

_REMEDY_WITHOUT_UNIQUE_KEY = (
    "Make check and write one step: lock the point's row before the check (SELECT … FOR UPDATE, or BEGIN IMMEDIATE in SQLite), "
    "or hold one lock around both if there is only one process. For one place, PostgreSQL also has exclusion constraints on "
    "time ranges. A lock for each day or start misses windows that only overlap. Let only the point's owner decide."
)
_OF_PAIRS = Advice(
    "One of the two requests reads the point's bookings or its count of places, and writes in a second step. "
    "The other request changes the point between the two steps. A lock or a unique key may cover only some requests.",
    "Let every request that changes a point take the same lock on that point, before its first read and until its commit.",
)
_OF_SAME_ID = Advice(
    "The id comes from the clock, or from a count of bookings that two requests read at the same time.",
    "Let the database choose each booking's id, or take a random UUID.",
)


def advice_for(violation: Violation) -> Advice:
    """Return the advice for a violation. A unique constraint doesn't keep time windows from overlapping."""
    if violation.summary == SAME_ID:
        return _OF_SAME_ID
    has_change = any(call.booking is not None for call in violation.race.pair)
    if has_change and violation.check is not Check.REPEATED:
        return _OF_PAIRS
    advice = ADVICE[violation.check]
    if violation.check is Check.ONE_WINNER and violation.calls[-1].window is not None:
        return advice._replace(remedy=_REMEDY_WITHOUT_UNIQUE_KEY)
    return advice
