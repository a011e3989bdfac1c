"""Figures as people write them."""

import re
from pathlib import Path

import pytest

from sim.util.wording import count, flow_text, numeral, percent


@pytest.mark.parametrize(
    ("value", "digits", "words"),
    [
        (1e3, 3, "1,000"),
        (999.7, 3, "1,000"),
        (1_234.5678, 3, "1,235"),
        (1e9, 12, "1,000,000,000"),
        (3600.0, 12, "3,600"),
        (0.1 + 0.2, 12, "0.3"),
        (2e-5, 12, "0.00002"),
        (0.96, 1, "1"),
        (12.0, 1, "12"),
        (-0.0, 3, "0"),
        (-2.5, 3, "-2.5"),
    ],
)
def test_a_number_has_no_exponent_and_no_noise(value: float, digits: int, words: str) -> None:
    assert numeral(value, digits) == words


def test_a_number_for_a_scenario_has_no_commas() -> None:
    assert numeral(1e6, grouped=False) == "1000000"


def test_a_percentage_has_three_digits() -> None:
    assert [percent(each) for each in (0.05, 0.07, 0.9996, 12.0)] == ["5 %", "7 %", "100 %", "1,200 %"]


def test_data_is_written_as_in_a_scenario_and_not_as_in_python() -> None:
    data = {"groups": [["server1"], ["broker"]], "for_s": 3600.0, "share": 0.1 + 0.2, "paused": True, "hosts": None}
    assert flow_text(data) == "{groups: [[server1], [broker]], for_s: 3600, share: 0.3, paused: true, hosts: null}"


def test_one_is_singular() -> None:
    assert [count(each, "try", "tries") for each in (1, 1_000)] == ["1 try", "1,000 tries"]


def test_no_other_module_formats_a_number_in_a_way_that_has_exponents() -> None:
    """``f"{1000.0:.3g}"`` is ``1e+03``."""
    root = Path(__file__).parents[3]
    files = [
        path
        for package in ("sim", "recarga")
        for kind in ("py", "html")
        for path in (root / package).rglob(f"*.{kind}")
    ]
    general = re.compile(r"""(?<!float\(f")\{[^{}]+:,?(\.\d+)?[ge]\}|%(\.\d+)?g\b""")
    assert [str(path) for path in files if general.search(path.read_text(encoding="utf-8"))] == []
