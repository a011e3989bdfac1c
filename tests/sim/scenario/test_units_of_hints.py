"""No hint changes a quantity, and no limit compares unlike units in silence."""

import re
from pathlib import Path

import pytest

from nodes.util.documents import DocumentError
from sim.scenario.keys.listing import all_paths
from sim.scenario.limits.parser import parse_limit
from sim.scenario.load import load_scenario

SIZES = [
    {"us": 1e-6, "ms": 1e-3, "s": 1, "seconds": 1, "min": 60, "h": 3600, "hours": 3600, "days": 86_400},
    {"per_s": 86_400, "per_min": 1_440, "per_minute": 1_440, "per_h": 24, "per_hour": 24, "per_day": 1},
    {"w": 1, "kw": 1000},
    {"wh": 1, "kwh": 1000},
    {"m": 1, "km": 1000},
    {"per_km": 1, "per_m": 1000},
    {"share": 100, "percent": 1},
    {"per_kwh_minor": 1, "per_kwh": 100},
]
SECTIONS = (
    "time.",
    "fleet.",
    "client.",
    "network.",
    "fleet.classes[].",
    "fleet.classes[].battery.",
    "network.kinds[].",
)


def quantity(key):
    """Return a key's stem, its table of sizes and its unit's size; None for a key without a unit."""
    found = [
        (len(unit), key.removesuffix(unit), sizes, sizes[unit])
        for sizes in SIZES
        for unit in sizes
        if key.endswith(f"_{unit}")
    ]
    return max(found, key=lambda match: match[0])[1:] if found else None


def message(tmp_path, text, *overrides):
    (tmp_path / "test.yaml").write_text(f"name: test\nextends: soak\n{text}\n")
    with pytest.raises(DocumentError) as raised:
        load_scenario(tmp_path / "test.yaml", overrides)
    return next(problem.message for problem in raised.value.problems if "unknown key" in problem.message)


@pytest.mark.parametrize("section", SECTIONS)
def test_a_key_with_another_unit_gets_a_line_with_the_same_quantity(tmp_path, section):
    keys = [path.removeprefix(section) for path in all_paths() if path.rpartition(".")[0] + "." == section]
    tried = 0
    for stem, sizes, _ in filter(None, map(quantity, keys)):
        for unit in (unit for unit in sizes if stem + unit not in keys):
            text = f"{stem}{unit}: 420"
            for part in reversed(section.split(".")[:-1]):
                text = f"{part[:-2]}: [{{{text}}}]" if part.endswith("[]") else f"{part}: {{{text}}}"
            hint = message(tmp_path, text).partition("did you mean")[2]
            lines = re.findall(rf"({stem}\w+)'?(?:: ([\d.e+-]+))?", hint)
            assert lines, (text, hint)
            for key, value in lines:
                assert float(value or 420) * quantity(key)[2] == pytest.approx(420 * sizes[unit]), (text, hint)
            tried += 1
    assert tried


@pytest.mark.parametrize(
    ("text", "overrides", "hint"),
    [
        ("fleet:\n  rate_per_min: 420  # a comment", (), "fleet.rate_per_s: 7"),
        ("", ("fleet.pause_ms=500",), "fleet.pause_s: 0.5?"),
        ("fleet: {sleep_ms: 250}", (), "fleet.pause_s: 0.25?"),
        ("fleet: {classes: [{kwh_per_100km: 18}]}", (), "wh_per_km: 180?"),
        ("fleet: {pause_ms: 500ms}", (), "fleet.pause_s, with the same value?"),
        ("duration_min: 2", (), "time.duration_s: 120?"),
        ("client: {timeot_s: 2}", (), "client.timeout_ms: 2000?"),
        ("fleet: {pause_ms: {uniform: [500, 900]}}", (), "pause_ms: 1 would be fleet.pause_s: 0.001"),
    ],
)
def test_other_spellings_and_places_are_converted_too(tmp_path, text, overrides, hint):
    assert hint in message(tmp_path, text, *overrides)


@pytest.mark.parametrize(
    ("line", "meant"),
    [
        ("rate_per_s: 1.000", "rate_per_s: 1000"),
        ("look_radius_m: 2.500", "look_radius_m: 2500"),
        ("rate_per_s: 1.125", None),
        ("rate_per_s: 1.5", None),
        ("meter_every_s: 1.500 s", None),
    ],
)
def test_a_quantity_with_a_point_between_its_thousands_gets_a_warning(tmp_path, line, meant):
    (tmp_path / "test.yaml").write_text(f"name: test\nextends: soak\nfleet:\n  {line}\n")
    warnings = [text for text in load_scenario(tmp_path / "test.yaml").warnings() if "decimal point" in text]
    assert [text.rpartition("write ")[2] for text in warnings] == ([meant] if meant else [])


@pytest.mark.parametrize(
    "limit",
    [
        "memory_growth_mb < 30 MB/min",
        "memory_growth_mb < 30 MB / 1m",
        "memory_growth_mb < 30 / min",
        "error_rate < 1 %/min",
        "errors < 5 / min",
        "p95 < 200ms/min",
        "p95 < 100ms + 5 MB",
        "p95 < 2 * 5 MB",
        "peak_memory_mb * 2 s < 400 MB",
        "p95 + peak_memory_mb < 1s",
    ],
)
def test_a_limit_whose_units_do_not_fit_never_holds(limit):
    assert parse_limit(limit).mismatch


@pytest.mark.parametrize(
    "limit",
    [
        "max / min < 10",
        "max < 100 * min",
        "p99 < p50 + 10ms",
        "p99 < 2 * 50ms",
        "p99 < 150 % * p50",
        "p99 / 1000 < 2s",
        "goodput / 60 > 10/s",
        "goodput / 5m > 10/s",
        "goodput > 100/s * 60",
        "goodput > 100/s * 1m",
        "rate(goodput) > 6000 / 1m",
        "memory_growth_mb / peak_memory_mb < 5 %",
        "memory_growth_mb / goodput < 0.001 MB",
    ],
)
def test_a_limit_whose_units_fit_is_judged(limit):
    assert parse_limit(limit).mismatch is None


def test_spaces_do_not_turn_a_rate_into_a_latency():
    assert parse_limit("rate(goodput) > 120 / min") == parse_limit("rate(goodput) > 2/s")


@pytest.mark.parametrize(
    ("limit", "is_warned"), [("rate(goodput) > 1.000/s", True), ("goodput >= 99.990 %", False), ("p95 < 1.125s", False)]
)
def test_a_limit_with_a_point_between_its_thousands_gets_a_warning(limit, is_warned):
    warnings = load_scenario(Path("soak"), [f"slo=['{limit}']"]).warnings()
    assert any("decimal point" in text for text in warnings) == is_warned
