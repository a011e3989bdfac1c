"""An outline of a node's large tables as a whole, in a few bytes for each row."""

from array import array
from dataclasses import dataclass, field
from functools import partial

from sim.audit.billing.bill_rows import BillRow
from sim.audit.reading.rows import Event, ResponseRow

_numbers = partial(array, "q")


@dataclass(slots=True)
class Outline:
    """The outline of one node's journal, cached responses and bills. Every part of a run has the same outline."""

    first: Event | None = None
    last: Event | None = None
    breaks: list[tuple[Event, Event]] = field(default_factory=list)
    """The neighbouring events between which the epoch changes, or ``ver`` doesn't rise by one."""
    event_types: set[str] = field(default_factory=set)
    last_epoch_ms: array[int] = field(default_factory=_numbers)
    """The times of the events since the epoch last changed, in order."""
    changes_ms: array[int] = field(default_factory=_numbers)
    """The times of all events about the node's points."""
    responses_ms: array[int] = field(default_factory=_numbers)
    """The times of the cached responses."""
    bill_numbers: array[int] = field(default_factory=_numbers)
    """The numbers of all bills and credits, rising."""
    credited: dict[int, str] = field(default_factory=dict)
    """The bill that each credit cancels, by the credit's number."""

    def add(self, row: object) -> None:
        """Take the next row of a table. Rows of other tables are ignored."""
        if isinstance(row, Event):
            self._add_event(row)
        elif isinstance(row, ResponseRow):
            self.responses_ms.append(row.created_ms)
        elif isinstance(row, BillRow):
            self.bill_numbers.append(row.number)
            if row.credits is not None:
                self.credited[row.number] = row.credits

    def _add_event(self, event: Event) -> None:
        last = self.last
        if last is None:
            self.first = event
        elif (event.epoch, event.ver) != (last.epoch, last.ver + 1):
            self.breaks.append((last, event))
            if event.epoch != last.epoch:
                del self.last_epoch_ms[:]
        self.last = event
        self.event_types.add(event.type)
        self.last_epoch_ms.append(event.at_ms)
        if not event.is_of_trip:
            self.changes_ms.append(event.at_ms)

    @property
    def epoch_starts(self) -> dict[int, Event]:
        """The first event of each epoch."""
        starts = [*filter(None, [self.first]), *(after for _, after in self.breaks)]
        return {event.epoch: event for event in reversed(starts)}
