"""The report's parts about charging stations: sentences, notes and the chart."""

from collections.abc import Iterator, Sequence

from markupsafe import Markup

from sim.measure.stations import OcppAction, OcppStorm, StationLoad
from sim.report.figures.canvas import (
    NARROW,
    WIDE,
    Scale,
    Size,
    element,
    figure_svg,
    grid_line,
    joined,
    line,
    round_ticks,
    step_curve,
    text,
    time_step_s,
)
from sim.report.model import Note
from sim.util.wording import count, duration, duration_ms, energy, listed, numeral, sentence, share

_REASONS_NAMED = 3
_LEFT = 52.0
_RIGHT = 10.0
_ABOVE = 28.0
_BELOW = 16.0
_FOOT = 12.0


def connections_words(load: StationLoad) -> str:
    """Return how many stations were accepted, and stayed."""
    lost = f"{count(load.lost, 'connection')} {'was' if load.lost == 1 else 'were'} lost" if load.lost else ""
    accepted = (
        f"{load.accepted:,} of {count(load.stations, 'station')} {'was' if load.accepted == 1 else 'were'} accepted"
    )
    return "; ".join(filter(None, (accepted, f"up to {load.connected_max:,} connected at once", lost)))


def slowest(load: StationLoad) -> OcppAction | None:
    """Return the action with the highest p99."""
    timed = [action for action in load.actions if action.p99_ms is not None]
    return max(timed, key=lambda action: action.p99_ms or 0, default=None)


def calls_words(load: StationLoad) -> str:
    """Return the number of calls and errors, and the slowest action."""
    action = slowest(load)
    worst = "" if action is None else f"; the slowest action was {action.action}, p99 {duration_ms(action.p99_ms)}"
    return f"{count(load.calls, 'OCPP call')}, {count(load.errors, 'error')}{worst}"


def energy_words(load: StationLoad) -> str:
    """Return a phrase with the energy and the transactions that the meters counted."""
    return f"the meters counted {energy(load.energy_wh)} in {count(len(load.transactions), 'transaction')}"


def storm_words(storm: OcppStorm) -> str:
    """Return a phrase on how many stations came back after a storm, and how fast."""
    if not storm.stations:
        return f"the storm at {duration(storm.from_s)} hit no station that had been accepted"
    began = f"after the storm at {duration(storm.from_s)}"
    if storm.recovery_s is None:
        return f"{began}, {storm.back:,} of {count(storm.stations, 'station')} came back"
    return f"{began}, {count(storm.stations, 'station')} came back within {duration(storm.recovery_s)}"


def sentences(load: StationLoad) -> list[str]:
    """Return the summary of the stations' figures, in sentences."""
    storms = map(storm_words, load.storms[:_REASONS_NAMED])
    return [sentence(words) for words in (connections_words(load), calls_words(load), *storms, energy_words(load))]


def station_notes(load: StationLoad | None) -> Iterator[Note]:
    """Yield warnings about station problems that the verdict of a real-time run may hide."""
    if load is None:
        return
    failed = [
        (number, f"{action.action}: {reason} ({number:,})")
        for action in load.actions
        for reason, number in action.reasons.items()
    ]
    if load.errors or load.accepted < load.stations or not load.transactions:
        named = listed(words for _, words in sorted(failed, key=lambda reason: -reason[0])[:_REASONS_NAMED])
        found = (
            f"{load.stations - load.accepted:,} of {count(load.stations, 'station')} never got accepted"
            if load.accepted < load.stations
            else "",
            f"{share(load.errors, load.calls)} of the OCPP calls failed" if load.errors else "",
            "" if load.transactions else "no transaction began",
        )
        words = sentence(listed(found))
        if named:
            words += f" The most frequent errors and refusals: {named}."
        elif not load.transactions:
            words += " Drivers come after network.stations.pause_s."
        yield Note(key="network.stations", text=words)
    if load.undelivered:
        words = f"Stations still had {count(load.undelivered, 'message')} about transactions when the run ended"
        yield Note(key="network.stations.delivery_s", text=f"{words}; network.stations.delivery_s gives them longer.")


def shared_id_notes(load: StationLoad) -> Iterator[Note]:
    """Yield a warning if a central system gave one id to transactions that ran at the same time.

    In OCPP 2.0.1 stations choose the ids. A start that is refused needs an id too, and often gets 0.
    """
    ends: dict[str, str] = {}  # by id: its latest end so far. The times are all in UTC, so they sort as texts
    shared = []
    for transaction in load.transactions:  # in the order of their starts
        if (
            transaction.protocol == "ocpp1.6"
            and transaction.transaction is not None
            and transaction.reason != "DeAuthorized"
        ):
            end = ends.get(transaction.transaction, "")
            if transaction.started < end:
                shared.append(transaction.transaction)
            ends[transaction.transaction] = max(end, transaction.ended or "never")
    if shared:
        yield Note(
            key="network.stations",
            text=f"The central system gave {count(len(shared), 'transaction')} the same id as one that was still running, "
            f"such as {shared[0]}. Readings and stops may be billed to the wrong charge; see tables/transactions.csv.",
        )


def chart(load: StationLoad) -> Markup:
    """Draw connections, calls and latency over time, one above the other."""
    return joined(_chart(load, size) for size in (WIDE, NARROW))


def _chart(load: StationLoad, size: Size) -> Markup:
    series = load.timeline
    x = Scale(0, series.bucket_s * len(series.calls), _LEFT, size.width - _RIGHT)

    def per_s(counts: Sequence[int]) -> list[float | None]:
        return [in_bucket / series.bucket_s for in_bucket in counts]

    errors = [("unavailable", per_s(series.errors))] if any(series.errors) else []
    panels: list[tuple[str, float, Sequence[tuple[str, Sequence[float | None]]]]] = [
        ("stations", 110, [("refused", series.connected), ("accepted", series.accepted)]),
        ("calls a second", 64, [("unknown", per_s(series.calls)), *errors]),
        ("p99 latency of calls, ms", 64, [("unknown", series.p99_ms)]),
    ]
    parts: list[str] = []
    bottom = -_BELOW
    for name, height, curves in panels:
        top = bottom + _BELOW + _ABOVE
        bottom = top + height
        ticks = round_ticks(max((value or 0 for _, values in curves for value in values), default=0), 2)
        y = Scale(0, ticks[-1], bottom, top)
        parts += [text(name, 0, top - 12, "axis-name"), *(_band(storm, x, top, height) for storm in load.storms)]
        for tick in ticks:
            parts.append(grid_line(x, y, tick, numeral(tick)))
        parts += [step_curve(values, series.bucket_s, x, y, ink) for ink, values in curves]
    step_s = time_step_s(x.high, 8 if size.wide else 4)
    for at_s in (step_s * tick for tick in range(int(x.high / step_s) + 1)):
        anchor = "end" if x(at_s) > x.at_high - 24 else "middle"
        parts += [line(x(at_s), bottom, x(at_s), bottom + 5, "axis")]
        parts += [text(duration(at_s) if at_s else "0", x(at_s), bottom + 18, "tick", anchor)]
    return figure_svg(size, bottom + _BELOW + _FOOT, " ".join(sentences(load)), parts)


def _band(storm: OcppStorm, x: Scale, top: float, height: float) -> Markup:
    left = x(storm.from_s)
    right = x(x.high if storm.to_s is None else storm.to_s)
    title = element("title", sentence(storm_words(storm)))
    return element("rect", title, x=left, y=top, width=max(2.0, right - left), height=height, class_="fault")
