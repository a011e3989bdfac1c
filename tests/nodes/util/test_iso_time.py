"""The hour 24, which Python reads since 3.14, is refused."""

import pytest

from nodes.errors import ConfigError
from nodes.util.iso_time import iso_time
from sim.cli.price_call import _start_ms


@pytest.mark.parametrize("text", ["2026-03-02T24:00", "2026-03-02 24:00:00Z", "20260302T2400", "2026-W10-1T24"])
def test_the_hour_24_is_refused(text):
    with pytest.raises(ValueError, match="hour"):
        iso_time(text)


def test_24_is_read_in_any_other_place():
    assert iso_time("2024-03-24T00:24:24").isoformat() == "2024-03-24T00:24:24"


def test_a_charge_is_not_priced_from_24_00():
    with pytest.raises(ConfigError, match="--start"):
        _start_ms("24:00", None)
