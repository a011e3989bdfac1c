"""What makes the definition of a site invalid, and where the message points."""

import re
from pathlib import Path
from typing import Any

import pytest

from nodes.domain.sites.site import Site
from nodes.features.site_power.definition import site_from
from nodes.util.documents import parse_document
from nodes.util.documents.problems import dotted

ON_L2 = [{"point_id": slug, "circuit": "hall", "phases": ["L2"], "reserved_w": 2_300} for slug in "ab"]
RESERVED = [{"point_id": "a", "reserved_w": 6_000}]
EVENING = {"start": "17:00", "end": "20:00"}
ZONE = {"time_zone": "America/Recife"}


def fed(name: str, parent: str | None) -> dict[str, Any]:
    return {"name": name, "parent": parent, "limit_a": 16}


@pytest.mark.parametrize(
    ("keys", "place", "words"),
    [
        ({"limit_w": None, "circuits": [{"name": "a", "limit_a": 16}]}, "(document)", "expected limit_w or limit_a"),
        ({"limit_w": 100}, "limit_w", "100 kW is 100000"),
        ({"limit_w": "100 kW"}, "limit_w", "write the number alone"),
        ({"limit_kw": 100}, "limit_kw", "did you mean 'limit_w'"),
        ({"limit_a": 22_000}, "limit_a", "in watts, give limit_w"),
        ({"voltage_v": 400}, "voltage_v", "between a phase and neutral"),
        ({"limit_w": 3_680}, "limit_w", "needs at least 4,140 W"),
        ({"load": [{"start": "07:00", "power_w": 30}], **ZONE}, "load", "30 kW is 30000"),
        ({"load": [{"start": "7:00", "power_w": 0}] * 2, **ZONE}, "load[1].start", "an earlier step starts at 07:00"),
        ({"schedule": [EVENING | {"limit_w": 0}]}, "time_zone", "required"),
        ({"schedule": [EVENING | {"limit_a": 9}], **ZONE}, "schedule[0].limit_a", "the site has no limit_a"),
        ({"schedule": [EVENING | {"end": "5pm", "limit_w": 0}], **ZONE}, "schedule[0].end", "such as '17:00'"),
        ({"circuits": [fed("c", "a"), fed("a", "b"), fed("b", "a")]}, "circuits[1].parent", "feed one another: a, b"),
        ({"circuits": [fed("a", "a")]}, "circuits[0].parent", "feed one another"),
        ({"circuits": [fed("a", None)] * 2}, "circuits[1].name", "duplicate"),
        ({"circuits": [fed("hal", None)], "points": ON_L2[:1]}, "points[0].circuit", "did you mean 'hal'"),
        ({"circuits": [fed("hall", None)], "points": ON_L2}, "circuits[0].limit_a", "20 A on L2, and it has 16 A"),
        ({"points": RESERVED, "meter": {"firm_limit_w": 5_000}}, "limit_w", "it has 5,000 W at all times"),
        ({"points": RESERVED, "schedule": [EVENING | {"limit_w": 0}], **ZONE}, "limit_w", "can't hold the reserved"),
        ({"points": [{"point_id": "a", "reserved_w": 1_380}]}, "points[0].reserved_w", "minimum of 4,140 W"),
        ({"points": ["a", "server1.a"]}, "points[1]", "listed twice"),
        ({"points": [{"point_id": "a", "phases": ["L1", "L1"]}]}, "points[0].phases", "only once"),
        ({"circuits": [fed(str(number), None) for number in range(201)]}, "circuits", "at most 200"),
        ({"prices": [{"start": "2026-11-02T08:00", "price": 1}]}, "prices[0]", "with its offset"),
        ({"prices": [{"start_ms": 5, "price": 1}] * 2}, "prices[1]", "a later start"),
    ],
)
def test_a_mistake_is_named_with_its_place(keys: dict[str, Any], place: str, words: str) -> None:
    findings = site_from({"limit_w": 50_000, "points": ["a"]} | keys, "server1.depot")
    assert isinstance(findings, list)
    assert [(dotted(each.path), words in each.message) for each in findings] == [(place, True)], findings


def test_the_manuals_site_is_valid() -> None:
    page = (Path(__file__).parents[4] / "docs/guides/share_a_grid_connection.md").read_text(encoding="utf-8")
    data: Any = parse_document("".join(re.findall(r"```yaml\n(.*?)```", page, re.DOTALL)), "page.yaml").data
    site = site_from(data["sites"][0], "server1.depot", ())
    assert isinstance(site, Site) and site.meter is not None and len(site.points) == 3
