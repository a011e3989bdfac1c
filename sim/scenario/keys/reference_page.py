"""Writes docs/reference/scenario_keys.md: ``python -m sim.scenario.keys.reference_page`` prints it, and CI checks that it is up to date."""

import re
import sys
from collections.abc import Callable, Iterator

from sim.scenario.keys.listing import QUANTITY, SERIES, Key, Section, flat, sections

_HEAD = f"""\
# Scenario keys

All keys of [scenario files](../guides/write_a_scenario.md). `recarga show --keys WORD` searches them in a terminal.

- `[]` in a path stands for an item of a list: `fleet.classes[].name` is the name of each class. With `--set`, items are
  numbered from 0: `--set fleet.classes.0.name=taxi`.
- A *quantity* is a number, or a distribution from which a value is drawn each time ([keys](#{QUANTITY.lower()})).
- A *series* is a mapping that says how a file of prices, load or solar power is read ([keys](#{SERIES.lower()})).
- A key whose unit is a time takes a number in that unit, or a duration with units: `250ms`, `90s`, `10m`, `1h30m`, `7d`, `2w`.
  A rate may have a unit too: `rate_per_h: 20/s`. A share may be in per cent: `share: 10 %`.
- Times are in the scenario's own time, unless the description says otherwise.
"""
_DESCRIBED_AT = {
    "network.kinds[]": "network.sites[].chargers",
    "network.power": "network.sites[].power",
    "network.power.battery": "network.sites[].power.battery",
    "network.power.circuits[]": "network.sites[].power.circuits[]",
}
"""Sections that share keys with an earlier section. The page describes these keys only once."""


def page() -> str:
    """Return the reference page in Markdown."""
    by_path = {section.path: section for section in sections()}
    return "\n".join([_HEAD, *(line for section in by_path.values() for line in _section(section, by_path))])


def _section(section: Section, by_path: dict[str, Section]) -> Iterator[str]:
    """Yield the Markdown lines of a section. ``by_path`` holds all sections, as link targets."""
    yield f"## {section.path or 'Top level'}\n"
    if section.description:
        yield f"{flat(section.description)}\n"
    shared = []
    if earlier := _DESCRIBED_AT.get(section.path):
        described = {key.description for key in by_path[earlier].keys}
        shared = [key for key in section.keys if key.description in described]
        names = ", ".join(_code(key.path) for key in shared)
        yield f"These keys are as in [`{earlier}`]({_anchor(earlier)}): {names}.\n"
    if own := [key for key in section.keys if key not in shared]:
        yield "| key | type, unit and range | default | |\n|---|---|---|---|"
        yield from (_row(key, next(filter(_is_part_of(key), by_path), None)) for key in own)
        yield ""


def _anchor(path: str) -> str:
    return "#" + re.sub(r"[^a-z_]", "", path.lower())


def _is_part_of(key: Key) -> Callable[[str], bool]:
    """Return a predicate that tells whether a section path describes the keys nested in ``key``."""
    kinds = "random_faults.KIND" if key.path.startswith("random_faults.") and "KIND" not in key.path else None
    return lambda path: path.rstrip("[]") == key.path or path == kinds


def _row(key: Key, part: str | None) -> str:
    default = "required" if key.is_required else _code(key.default)
    text = key.description.replace("\n", "<br>")
    if key.example:
        text += f" Example: {_code(key.example)}"
    value = key.type_and_range
    if part is not None:
        value = re.sub("mapping(?! to)", f"[mapping]({_anchor(part)})", value)
    return f"| `{key.path}` | {value} | {default} | {_cell(text)} |"


def _code(text: str) -> str:
    return f"`{text}`" if text else ""


def _cell(text: str) -> str:
    return re.sub(r"(?<!\\)\|", r"\|", text)


if __name__ == "__main__":
    sys.stdout.write(page())
