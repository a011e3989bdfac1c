"""Reads, names and validates the tariffs of a scenario."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from nodes.domain.tariffs.pricing import Tariff, read_tariff, without_groups
from nodes.util.documents import Path
from nodes.util.documents.problems import found, suggestion
from nodes.util.documents.validation import Finding
from sim.scenario.schema import Scenario
from sim.scenario.site_power.sites import NO_TARIFF, TariffRef


@dataclass(slots=True)
class ScenarioTariffs:
    """All tariffs of a scenario by name. Inline tariffs get a generated name."""

    definitions: dict[str, dict[str, Any]] = field(default_factory=dict)
    """The tariffs as plain data by name, in the format of points files."""
    tariffs: dict[str, Tariff] = field(default_factory=dict)
    problems: list[Finding] = field(default_factory=list)
    warnings: list[Finding] = field(default_factory=list)
    in_place: list[tuple[dict[str, Any], str]] = field(default_factory=list)

    def name_of(self, tariff: TariffRef) -> str:
        """Return the name of the tariff that a key ``tariff`` refers to or defines inline."""
        return tariff if isinstance(tariff, str) else next(name for data, name in self.in_place if data == tariff)


def tariff_keys(scenario: Scenario) -> Iterator[tuple[Path, TariffRef]]:
    """Return every key ``tariff`` that is set, with its path."""
    network = scenario.network
    keys: list[tuple[Path, TariffRef | None]] = [((), network.tariff)]
    keys += ((("sites", number), site.tariff) for number, site in enumerate(network.sites))
    keys += ((path, kind.tariff) for path, kind in network.charger_kinds())
    return ((("network", *path, "tariff"), tariff) for path, tariff in keys if tariff is not None)


def has_tariffs(scenario: Scenario) -> bool:
    """Whether the scenario gives a tariff to any point."""
    return any(tariff != NO_TARIFF for _, tariff in tariff_keys(scenario))


def uses_done_charging(scenario: Scenario) -> bool:
    """Whether replayed vehicles are full at the recorded time."""
    replay = scenario.fleet.replay
    if replay is None or replay.uses_done_charging is not None:
        return replay is not None and bool(replay.uses_done_charging)
    return bool(scenario.tariffs) or any(tariff_keys(scenario))


def tariffs_of(scenario: Scenario) -> ScenarioTariffs:
    """Read the tariffs of a scenario."""
    read = ScenarioTariffs()
    for name, data in scenario.tariffs.items():
        if name in (NO_TARIFF, "preview"):
            message = "this name is reserved; choose another"
            read.problems.append(Finding(("tariffs", name), message, on_key=True))
        elif isinstance(data, str):
            message = f"expected a tariff such as {{energy: 0.59}}, or a .json or .yaml file, found {found(data)}"
            read.problems.append(Finding(("tariffs", name), message))
        else:
            _add(read, name, data, ("tariffs", name), scenario)
    for path, tariff in tariff_keys(scenario):
        if isinstance(tariff, str):
            if tariff != NO_TARIFF:
                read.problems += _unknown(tariff, path, scenario)
        elif all(data != tariff for data, _ in read.in_place):
            name = f"tariff-{len(read.in_place) + 1}"
            while name in scenario.tariffs:
                name += "-b"
            read.in_place.append((tariff, name))
            _add(read, name, tariff, path, scenario)
    return read


def _add(read: ScenarioTariffs, name: str, data: dict[str, Any], path: Path, scenario: Scenario) -> None:
    currency = scenario.network.currency or "BRL"
    if isinstance(own := data.get("currency"), str) and own.upper() != currency:
        message = f"expected {currency}, as network.currency says, found {found(own)}; set both to the same"
        read.problems.append(Finding((*path, "currency"), message))
        return
    tariff, problems, warnings = read_tariff(without_groups(data), currency)
    read.problems += (Finding((*path, *problem.path), problem.message, problem.on_key) for problem in problems)
    read.warnings += (Finding((*path, *warning.path), warning.message, warning.on_key) for warning in warnings)
    read.problems += _group_problems(data.get("groups", {}), (*path, "groups"), scenario)
    if tariff is None:
        return
    if tariff.needs_time_zone and scenario.time.time_zone is None:
        read.problems.append(Finding(path, "has local times; set time.time_zone, such as Europe/Lisbon"))
    start_ms = round(scenario.time.start.timestamp() * 1000)
    if not (tariff.is_valid_at(start_ms) and tariff.is_valid_at(start_ms + round(scenario.time.duration_s * 1000))):
        message = "isn't valid during all of the run; change time.start, or remove start_date_time and end_date_time"
        read.problems.append(Finding(path, message))
    read.definitions[name] = {"currency": currency} | data
    read.tariffs[name] = tariff


def _group_problems(groups: object, path: Path, scenario: Scenario) -> Iterator[Finding]:
    if not isinstance(groups, dict):
        yield Finding(path, f"expected groups with their tariffs, such as {{staff: cheap}}, found {found(groups)}")
        return
    known = groups_of(scenario)
    for group, name in groups.items():
        if group not in known:
            advice = suggestion(group, known) or f"; set group: {group} in one of fleet.classes"
            yield Finding((*path, group), f"no driver is in this group{advice}", on_key=True)
        yield from _unknown(name, (*path, group), scenario)
        if isinstance(name, str) and isinstance(other := scenario.tariffs.get(name), dict) and other.get("groups"):
            yield Finding((*path, group), f"the tariff {name} has groups itself, which a group's tariff can't have")


def groups_of(scenario: Scenario) -> list[str]:
    """Return the groups that the scenario's drivers are in."""
    named = (*(kind.group for kind in scenario.fleet.classes), scenario.network.stations.group)
    return [group for group in dict.fromkeys(named) if group is not None]


def _unknown(name: object, path: Path, scenario: Scenario) -> Iterator[Finding]:
    if not isinstance(name, str):
        yield Finding(path, f"expected the name of one of tariffs, found {found(name)}")
    elif name not in scenario.tariffs:
        known = f"; there are {', '.join(scenario.tariffs)}" if scenario.tariffs else "; define it under tariffs"
        yield Finding(path, f"there is no tariff {found(name)}{suggestion(name, scenario.tariffs) or known}")


def tariff_mistakes(scenario: Scenario) -> Iterator[tuple[Path, str]]:
    """Yield path and message for each tariff setting that is valid, but probably a mistake."""
    read = tariffs_of(scenario)
    network = scenario.network
    yield from ((warning.path, warning.message) for warning in read.warnings)
    if scenario.tariffs and not any(tariff_keys(scenario)) and not network.points_files:
        yield ("tariffs",), f"no point has one of these; set network.tariff: {next(iter(scenario.tariffs))}"
    for path, kind in network.charger_kinds():
        if "price_per_kwh_minor" in kind.model_fields_set and network.tariff_at(path, kind) is not None:
            message = "has no effect, as these chargers have a tariff; with tariff: none they keep this price"
            yield ("network", *path, "price_per_kwh_minor"), message
