"""Copies the nodes' logged warnings about schedulers into the power log, from which the report takes its warnings."""

import re
from pathlib import Path

from nodes.domain.ids import point_id
from sim.city.city import City
from sim.records.power_log import PowerLog

_WARNING = re.compile(r"^(?:([\d.]+) s )?.*? site (\S+): (The scheduler .*)$", re.MULTILINE)
"""Matches a node's warning about a scheduler.

The optional time is at the start of each line in the log of a virtual run.
"""
_PROBLEMS_MAX = 10


def log_scheduler_problems(logs: Path, city: City, power_log: PowerLog) -> None:
    """Record the distinct scheduler problems found in the nodes' logs in the folder ``logs``."""
    names = {
        point_id(site.node_id, site.slug): site.name for site in city.power_sites if site.definition and site.node_id
    }
    found: dict[tuple[str, str], float | None] = {}
    for path in sorted(logs.glob("*.log")) if names else ():
        for at_s, site_id, text in _WARNING.findall(path.read_text(encoding="utf-8", errors="replace")):
            if site_id in names and len(found) < _PROBLEMS_MAX:
                found.setdefault((names[site_id], text), float(at_s) if at_s else None)
    for (name, text), at_s in found.items():
        power_log.problem(name, at_s, text)
