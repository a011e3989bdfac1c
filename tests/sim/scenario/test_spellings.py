"""Times and currencies as people write them in a scenario."""

import pytest

from nodes.util.documents import DocumentError
from sim.scenario.load import scenario_from_data
from sim.scenario.schema import Scenario

BERLIN = {"time_zone": "Europe/Berlin"}


def load(time: dict[str, str], **more: object) -> Scenario:
    return scenario_from_data({"name": "s", "time": {"duration_s": 60, **time}, **more}, "s.yaml").scenario


@pytest.mark.parametrize(
    "time",
    [
        *({"start": start, **BERLIN} for start in ("05.06.2026 15:00", "5.6.2026, 15:00", "5 June 2026 3:00 PM", "2026/06/05 15:00")),
        {"start": "05.06.2026 15:00 +02:00"},
    ],
)  # fmt: skip
def test_a_start_with_one_meaning_is_understood(time: dict[str, str]) -> None:
    assert load(time).time.start.isoformat() == "2026-06-05T15:00:00+02:00"


@pytest.mark.parametrize(
    ("time", "message"),
    [
        ({"start": "05.06.2026 15:00"}, "time.start: expected a UTC offset, such as 2026-06-05T15:00:00-03:00, or the key time_zone"),
        ({"start": "05/06/2026 15:00", **BERLIN}, "time.start: .* may begin with the day or the month; write the date as YYYY-MM-DD"),
        ({"start": "31.06.2026 15:00", **BERLIN}, "time.start: expected a time.*found '31.06.2026 15:00'"),
    ],
)  # fmt: skip
def test_another_start_gets_advice(time: dict[str, str], message: str) -> None:
    with pytest.raises(DocumentError, match=message):
        load(time)


def test_the_period_of_a_replay_may_be_in_its_time_zone() -> None:
    replay = load(
        {}, fleet={"replay": {"path": "s.csv", "from": "05.06.2026", "to": "2026-12-06 08:00", **BERLIN}}
    ).fleet.replay
    assert (replay.from_.isoformat(), replay.to.isoformat()) == (
        "2026-06-05T00:00:00+02:00",
        "2026-12-06T08:00:00+01:00",
    )


def test_a_currency_is_three_letters_in_any_case() -> None:
    assert load({}, network={"currency": "eur"}).network.currency == "EUR"
    for wrong in ("€", "Euro"):
        with pytest.raises(
            DocumentError, match=f"currency: expected the three letters of ISO 4217, such as EUR.*'{wrong}'"
        ):
            load({}, network={"currency": wrong})
