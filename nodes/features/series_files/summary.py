"""The figures by which a user can check how a file was read: the total, the peak and the hour of the peak."""

from dataclasses import dataclass
from datetime import datetime
from math import fsum, inf
from operator import attrgetter

from nodes.features.series_files.entries import HOUR_S, Entry
from nodes.features.series_files.layouts import LOAD, PRICE, SOLAR, Quantity
from nodes.features.series_files.reading import Series

_DAYLIGHT_HOURS = range(7, 19)
"""The hours in which a solar plant can have its peak, whichever way the plant faces."""
_BRIGHT_HOURS_MAX = 20
"""Number of the day's hours in which a solar plant can give power, in a northern summer."""
_SPIKE_FACTOR = 10
_DARK_SHARE_MAX = 0.05
"""Share of its peak up to which a solar plant counts as dark."""


@dataclass(frozen=True, slots=True)
class Summary:
    """Figures of a series, in watts and watt-hours, or in prices per kWh."""

    quantity: Quantity
    total: float
    hours: float
    """The time that has values."""
    is_estimated: bool
    """Whether ``total`` and ``hours`` are scaled up from a sample of the rows, and the peak is that of the sample."""
    mean: float
    lowest: float
    peak: float
    peak_at: datetime
    """Start of the first interval with the highest value."""
    is_never_dark: bool
    """Whether solar power has no hours of the day that are always dark."""
    peaks_at_night: bool
    """Whether solar power has its peak at night."""
    is_like_solar: bool = False
    """Whether a file that is only shown, and was taken for a load, stops every night."""
    spike: str = ""
    """Warning about a peak far above nearly all other values, as after a logger's outage. Empty if there is none."""

    @property
    def not_solar(self) -> str:
        """Reason why a series that was read as solar power can't be solar power. Empty if there is none."""
        if self.peaks_at_night:
            return f"this solar power peaks at night, at {self.peak_at:%H:%M}"
        return "this solar power doesn't stop at night" if self.is_never_dark else ""

    def __str__(self) -> str:
        if self.quantity is PRICE:
            text = f"a mean of {self.mean:.5g} per kWh, with a peak of {self.peak:.5g} at {self.peak_at:%H:%M}"
            return f"{text}, judged by a sample" if self.is_estimated else text
        text = f"{self.total / 1000:,.3f} kWh, with a peak of {self.peak / 1000:,.3f} kW at {self.peak_at:%H:%M}"
        if self.is_estimated:
            text = f"about {text}, judged by a sample"
        if self.spike:
            text = f"{text}; {self.spike}"
        if self.is_like_solar:
            return f"{text}; it stops every night, so it may belong under solar (--as solar)"
        return f"{text}; {self.not_solar}" if self.not_solar else text


def summary_of(series: Series, quantity: Quantity, rows_per_sampled_row: float = 1, *, has_site: bool) -> Summary:
    """Return the figures of a series, by the site's clocks, or without a site by the clock of the file's times."""
    entries = series.entries
    spans = [(entry.value, (entry.until_s - entry.from_s) / HOUR_S) for entry in entries if entry.until_s < inf]
    if quantity is not PRICE and rows_per_sampled_row == 1:  # as in a run, the value before a gap holds
        longest_s = max(24 * HOUR_S, series.file.gap_s_max or 0)
        gaps = ((before.value, after.from_s - before.until_s) for before, after in series.gaps())
        spans += [(value, length_s / HOUR_S) for value, length_s in gaps if length_s <= longest_s]
    total = fsum(value * hours for value, hours in spans)
    all_hours = fsum(hours for _, hours in spans)
    lowest = min(entry.value for entry in entries)
    peak = max(entries, key=attrgetter("value"))
    peak_at = datetime.fromtimestamp(peak.from_s, series.zone if has_site else series.peak_zone)
    # Without a site, times in UTC don't say when it is night.
    has_site_clock = series.local_zone is not None and not series.file.time_zone
    knows_night = has_site or has_site_clock or bool(peak_at.utcoffset())
    is_day_of_sun = quantity is SOLAR and all_hours >= 24
    bright_hours = {entry.from_s // HOUR_S % 24 for entry in entries if entry.value > _DARK_SHARE_MAX * peak.value}
    active_hours = {entry.from_s // HOUR_S % 24 for entry in entries if entry.value > 0}
    is_shown_load = quantity is LOAD and not has_site and all_hours >= 24
    return Summary(
        quantity=quantity,
        total=total * rows_per_sampled_row,
        hours=all_hours * rows_per_sampled_row,
        is_estimated=rows_per_sampled_row > 1,
        mean=total / all_hours if all_hours else peak.value,
        lowest=lowest,
        peak=peak.value,
        peak_at=peak_at,
        is_never_dark=is_day_of_sun and len(bright_hours) > _BRIGHT_HOURS_MAX,
        peaks_at_night=is_day_of_sun and knows_night and peak.value > 0 and peak_at.hour not in _DAYLIGHT_HOURS,
        is_like_solar=is_shown_load and len(active_hours) <= _BRIGHT_HOURS_MAX and peak_at.hour in _DAYLIGHT_HOURS,
        spike="" if quantity is PRICE else _spike(series, peak),
    )


def _spike(series: Series, peak: Entry) -> str:
    values = sorted(entry.value for entry in series.entries if entry.value > 0)
    if not values or peak.value <= _SPIKE_FACTOR * values[len(values) * 99 // 100]:
        return ""
    return f"check the peak in {series.table.place(peak.line)}, which is over {_SPIKE_FACTOR} times the 99th percentile"
