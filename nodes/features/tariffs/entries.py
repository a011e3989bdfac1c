"""Reads a tariff as a request or a points file gives it, and checks its groups."""

import json
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field

from nodes.domain.amounts import why_no_currency
from nodes.domain.ids import is_slug
from nodes.domain.tariffs.catalog import TariffVersion, definition_of
from nodes.domain.tariffs.pricing import Tariff, gap, read_tariff, without_groups
from nodes.domain.tariffs.pricing.fields import Slip
from nodes.domain.tariffs.rules import NO_TARIFF
from nodes.util.documents import Finding, Plain
from nodes.util.documents.problems import found, suggestion

_RESERVED_NAMES = (NO_TARIFF, "preview")


@dataclass(frozen=True, slots=True)
class TariffEntry:
    """A tariff as a request or a points file gives it."""

    name: str
    tariff: Tariff | None
    """The tariff. None: delete the tariff of this name."""
    groups: Mapping[str, str] = field(default_factory=dict)
    """The name of each group's tariff."""
    short_form: str | None = None
    file_digest: str | None = None
    slips: tuple[Finding, ...] = ()
    """What is valid, but most likely not meant: a tax written as a fraction, or a gap in the prices."""

    def new_slips(self, present: TariffVersion | None) -> tuple[Finding, ...]:
        """Return the slips for which a node refuses the entry: none if the same tariff is in force already.

        A currency that isn't in ISO 4217 counts as a slip, unless the version in force has that currency too.
        """
        currency = None if self.tariff is None else self.tariff.currency
        has_new_currency = present is None or present.tariff.currency != currency
        if currency and has_new_currency and (reason := why_no_currency(currency)):
            return (Finding(("currency",), reason),)
        is_in_force = (
            present is not None and self.tariff is not None and present.definition == definition_of(self.tariff)
        )
        return () if is_in_force else self.slips


def read_entry(
    name: str, data: Plain, currency: str | None, now_ms: int, *, is_foreign: bool = False
) -> tuple[TariffEntry | None, list[Finding]]:
    """Parse a tariff. Returns the entry with its warnings, or None with the problems.

    ``currency``: the default for a tariff that names no currency.
    """
    if not is_slug(name) or name in _RESERVED_NAMES:
        return None, [
            Finding((), f"expected a name of a-z, 0-9 and '-', not none or preview, found {found(name)}", True)
        ]
    groups: Plain = {}
    if isinstance(data, dict):
        groups = data.get("groups") or {}
        data = without_groups(data)
        currency = None if data.get("currency") is not None else currency
    if not isinstance(groups, dict) or not all(isinstance(tariff_name, str) for tariff_name in groups.values()):
        return None, [Finding(("groups",), "expected groups with the names of their tariffs, such as {staff: cheap}")]
    tariff, problems, warnings = read_tariff(data, currency, is_foreign)
    if tariff is None:
        return None, [Finding(*problem) for problem in problems]
    assert isinstance(data, dict)
    findings = [Finding(*warning) for warning in warnings]
    slips = [Finding(*warning) for warning in warnings if isinstance(warning, Slip)]
    if warning := gap(tariff, now_ms):
        findings.append(Finding((), warning))
        slips.append(Finding((), f"{warning}: a last element without restrictions applies wherever no other does"))
    if (tariff.valid_from_s or 0) * 1000 > now_ms:
        findings.append(Finding(("start_date_time",), "is ignored: a version is in force from the moment it is saved"))
    if tariff.valid_until_s is not None:
        findings.append(Finding(("end_date_time",), "is ignored: a version is in force until the next one"))
    short_form = None if "elements" in data else json.dumps(data | {"currency": tariff.currency})
    of_groups = {group: str(other) for group, other in groups.items()}
    return TariffEntry(name, tariff, of_groups, short_form, slips=tuple(slips)), findings


def group_findings(
    name: str, tariff: Tariff, groups: Mapping[str, str], tariffs: Mapping[str, Tariff], known: Collection[str]
) -> Iterator[Finding]:
    """Yield what is wrong with a tariff's ``groups``, given the other tariffs and the names of the groups that exist."""
    for group, other in groups.items():
        at = ("groups", group)
        if group not in known:
            yield Finding(
                at, f"there is no group {group}{suggestion(group, known) or '; create it first'}", on_key=True
            )
        elif other == name:
            yield Finding(at, "expected the name of another tariff")
        elif other not in tariffs:
            yield Finding(at, f"there is no tariff {other}{suggestion(other, tariffs) or '; create it first'}")
        elif tariffs[other].currency != tariff.currency:
            yield Finding(at, f"the tariff {other} is in {tariffs[other].currency}, and this one in {tariff.currency}")


def untaxed_groups(tariff: Tariff, groups: Mapping[str, str], tariffs: Mapping[str, Tariff]) -> Iterator[str]:
    """Yield a warning for each group that pays no tax although other drivers do. A group's tariff inherits nothing."""
    if not any(component.taxes for component in tariff.components):
        return
    for group, name in groups.items():
        priced = [component for component in tariffs[name].components if component.price] if name in tariffs else []
        if priced and not any(component.taxes for component in priced):
            yield f"groups.{group}: the tariff {name} has no taxes, and doesn't get those of this one"


def has_groups_itself(group: str, other: str) -> Finding:
    """Return the finding that the tariff of a group has groups."""
    return Finding(("groups", group), f"the tariff {other} has groups itself, which a group's tariff can't have")
