"""The notes about a run's mode: ignored keys, waits for connections, and other clients of the nodes."""

from collections.abc import Iterator

from sim.measure.intervals import length
from sim.measure.run_metadata import connection_wait_words
from sim.report.model import Note
from sim.report.run_files import RunFiles
from sim.scenario.advice.modes import ignored_keys, ignored_without_nodes, ignored_words, is_of_clocks
from sim.util.wording import count, duration, numeral, sentence

_FAULTS_NAMED = 3
_RESTART_SHARE_MAX = 0.5
"""Longest restart that needs no warning, as a share of the fault's ``for_s``."""


def ignored_in_run(files: RunFiles) -> list[str]:
    """Return the keys of the scenario that had no effect. For a run without nodes, return whole sections."""
    begin = files.recording.begin
    if begin.mode == "model":
        return ignored_without_nodes(files.scenario)
    if begin.mode in ("remote", "ocpp"):  # its scenario.yaml has the start and the points that the run found
        return begin.ignored
    return ignored_keys(files.scenario, begin.mode)


def mode_notes(files: RunFiles) -> Iterator[Note]:
    """Yield all notes about the run's mode."""
    yield from _about_ignored_keys(files)
    yield from _about_early_end(files)
    yield from _about_missed_moments(files)
    yield from _about_slow_restarts(files)
    yield from _about_connections(files)
    yield from _about_other_clients(files)


def _about_ignored_keys(files: RunFiles) -> Iterator[Note]:
    begin = files.recording.begin
    keys = ignored_in_run(files)
    if begin.mode == "model":  # the verdict names the others
        keys = [key for key in ignored_keys(files.scenario, begin.mode) if is_of_clocks(key)]
    if files.scenario.time.scale == 1:  # every mode without a wall clock plays this scale
        keys = [key for key in keys if key != "time.scale"]
    for is_warning in (True, False):
        if named := [key for key in keys if is_of_clocks(key) != is_warning]:
            yield Note(key=named[0], text=f"{ignored_words(named, begin.mode)}.", is_warning=is_warning)


def _about_early_end(files: RunFiles) -> Iterator[Note]:
    end = files.recording.end
    if end is not None and end.is_ended_by_hand:
        text = "The run was ended by hand, so the figures and verdicts cover only the part that was played."
        yield Note(key="time.duration_s", text=text)


def _about_missed_moments(files: RunFiles) -> Iterator[Note]:
    """Yield one warning about the listed faults that missed their moment, or waited for it beyond ``time.duration_s``."""
    if files.recording.begin.mode != "virtual":
        return
    scenario = files.scenario
    aimed = {(str(fault.kind), fault.on_node, fault.at_s): at for at, fault in enumerate(scenario.faults) if fault.aim}
    found = []
    for fault in files.recording.faults.without_requests():
        number = aimed.get((fault.kind, fault.node, fault.parameters.get("at_s", -1)))
        is_late = fault.broken.at_s > scenario.time.duration_s
        if number is not None and (fault.missed_moment or is_late):
            how = "missed its moment" if fault.missed_moment else "waited for its moment"
            late = ", after time.duration_s" if is_late else ""
            found.append(f"faults[{number}] ({fault.words}) {how}, and began at {numeral(fault.broken.at_s)} s{late}.")
    if found:
        more = f" So did {count(len(found) - _FAULTS_NAMED, 'other fault')}." if found[_FAULTS_NAMED:] else ""
        yield Note(key="faults", text=f"{' '.join(found[:_FAULTS_NAMED])}{more} Move at_s to a busier time.")


def _about_slow_restarts(files: RunFiles) -> Iterator[Note]:
    """Yield a warning about the outage that the fast clock has stretched most, if it is much longer than written."""
    scale = files.recording.begin.scale
    outages = [
        (fault.for_s, fault.recovery_s, fault.words)
        for fault in files.recording.faults.without_requests()
        if fault.is_outage and fault.for_s and fault.recovery_s
    ]
    if scale <= 1 or not outages:
        return
    for_s, restart_s, name = min(outages, key=lambda outage: outage[0] / outage[1])
    scale_max = _RESTART_SHARE_MAX * for_s / restart_s
    if scale > scale_max:
        suggested = max(1, int(scale_max / 2))  # restarts vary
        text = (
            f"The {name} lasted {duration(for_s + restart_s * scale)} by the drivers' clock instead of {duration(for_s)}, "
            f"because the restart took {duration(restart_s)} of real time at time.scale {numeral(scale)}. "
            f"Use --set time.scale={suggested}, or a longer for_s."
        )
        yield Note(key="time.scale", text=text)


def _about_connections(files: RunFiles) -> Iterator[Note]:
    """Yield the note about waits for a connection, unless the waits were so long that the verdict reports them."""
    end = files.recording.end
    if end is not None and end.connection_waits and end.late_ms_p99 <= end.late_ms_p99_max:
        text = f"{sentence(connection_wait_words(end))} Latency from the intended time includes that wait."
        yield Note(key="client.connections_max", text=text)


def _about_other_clients(files: RunFiles) -> Iterator[Note]:
    """Yield the note about reservations on remote nodes that the run's drivers had to compete with."""
    start_ms = files.recording.begin.civil_start_ms
    ahead = [
        (max(start_ms, window.start_ms), window.until_ms)
        for database in files.databases
        for window in database.windows_of_others
        if window.until_ms > max(start_ms, window.start_ms)
    ]
    if ahead:
        held_s = length(ahead) / 1000
        text = (
            f"Other clients or earlier runs held {count(len(ahead), 'reservation')} of these points, {duration(held_s)} in all. "
            "They are in no figure, but may have caused refusals and waiting."
        )
        yield Note(key="--target", text=text)
