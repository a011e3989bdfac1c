"""The groups of planted bugs of version 0.1.0, each with those of its bugs that the catalogue has."""

from sim.planted_bugs import CATALOGUE, PlantedBug


def _group(names: str) -> tuple[PlantedBug, ...]:
    return tuple(bug for name in names.split() for bug in CATALOGUE if bug.name == name)


BOOKS = _group("cost-off-by-one billed-at-todays-price")
BOUNDS = _group("mailbox-unbounded retry-after-missing")
CALENDARS = _group("overlap-by-one-ms clock-that-went-back-believed")
DURABILITY = _group(
    "reply-before-fsync repeat-before-barrier failed-batch-acknowledged just-ended-forgotten first-change-of-a-row-wins"
)
GOSSIP = _group("older-view-believed epoch-not-raised gap-not-noticed old-backup-served")
KEYS = _group(
    "retry-forgotten keys-not-recovered batch-in-two-transactions evicted-before-durable evicted-while-it-waited"
)
MEMBERSHIP = _group("suspicion-never-refuted dead-never-asked-again")
MOVES = _group("past-answers")
OWNERSHIP = _group("dead-owner-taken-over gossip-before-fsync asked-before-fsync")
PROGRESS = _group("one-of-the-waiting-woken breaker-never-tries")
READING = _group("anybody-cancels refusal-from-memory read-from-old-copy")
TIME_PASSING = _group("no-show-kept earlier-alarm-not-set")
TRIPS = _group(
    "promise-expires-alone commit-before-decision-is-durable every-stop-belongs key-under-way-not-joined "
    "doubts-forgotten-in-a-crash"
)
