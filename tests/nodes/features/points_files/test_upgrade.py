"""Files that the released version loaded: their entries must not look edited to a node that was upgraded."""

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from nodes.domain.point import PointSpec
from nodes.features.points_files import PointEntry, read_points
from nodes.features.points_files.importer import _edited
from nodes.features.points_files.points_file import digest_of
from tests.nodes.features.points_files.points_files import DATA, File, evse, native

RELEASED = {
    "points.geojson": {"node-123": "174d5dc86950733d", "barra-1": "0c0ac90ee9b737b0"},
    "locations.json": {"br-rec-e1": "a87a94d352314c7e", "br-rec-e2": "226d5699bb7cc82c"},
}
"""Digests of commit 6414032."""


def loaded_by_released(entry: PointEntry, digest: str) -> PointSpec:
    """The point that the released version made of an entry; then the API changed its price."""
    former = entry.former or entry.spec
    return replace(former, time_zone=None, file_digest=digest, price_per_kwh_minor=7)


@pytest.mark.parametrize("name", RELEASED)
def test_a_file_of_the_released_version_does_not_look_edited(name: str) -> None:
    """What the API changed since stays."""
    for entry in read_points(DATA / name):
        known = loaded_by_released(entry, RELEASED[name][entry.slug])
        upgraded = _edited(entry.slug, known, entry.spec, entry.former or entry.spec)
        assert upgraded == replace(known, time_zone=entry.spec.time_zone, file_digest=entry.digest)


def test_the_native_format_has_the_released_digest(tmp_path: Path) -> None:
    """It has changed by nothing but optional keys."""
    [entry] = File(tmp_path).read(native())
    assert entry.digest == "5593c6445ac8dd82"


def _nameless() -> dict[str, Any]:
    response = evse(1)
    location = response["data"][0]
    location["name"] = ""
    location["evses"].append(location["evses"][0] | {"uid": "x"})
    return response


def _expired() -> dict[str, Any]:
    response = evse(0)
    response["data"][0]["evses"][0]["connectors"][0]["tariff_ids"] = ["old", "T1"]
    component = {"type": "ENERGY", "price": 1.5}
    old = {"id": "old", "currency": "EUR", "end_date_time": "2020-01-01T00:00:00Z"}
    response["tariffs"].append(old | {"elements": [{"price_components": [component]}]})
    return response


def _taxed() -> dict[str, Any]:
    response = evse(0)
    response["tariffs"][0] |= {
        "tax_included": "YES",
        "elements": [{"price_components": [{"type": "ENERGY", "price": 2.5, "vat": 25}]}],
    }
    return response


@pytest.mark.parametrize(
    ("content", "digest", "corrected"),
    [
        (evse(1, max_voltage=400), "9398049caa7d28cf", {"max_power_w": 22_170}),
        (_nameless(), "b0f008b655bb2a98", {"name": "Praça da Sé, 1 (B)"}),
        (_expired(), "97e352c6c28ece5c", {"price_per_kwh_minor": 250, "currency": "BRL"}),
        (_taxed(), "160048e9588992c2", {"price_per_kwh_minor": 200}),
    ],
    ids=["400 V", "empty name", "expired tariff", "tax"],
)
def test_only_what_is_read_differently_changes(
    tmp_path: Path, content: dict[str, Any], digest: str, corrected: dict[str, Any]
) -> None:
    """A correction reaches existing points, and the rest of what the API changed stays."""
    entry = File(tmp_path).read(content)[0]
    assert entry.former is not None
    assert digest_of(entry.slug, replace(entry.former, time_zone=None)) == digest
    known = replace(loaded_by_released(entry, digest), connector=None)
    upgraded = _edited(entry.slug, known, entry.spec, entry.former)
    assert upgraded == replace(known, time_zone=entry.spec.time_zone, file_digest=entry.digest, **corrected)
