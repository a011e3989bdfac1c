"""A bill's CDR is valid, and priced again it has the bill's totals."""

import re
from dataclasses import replace
from random import Random
from typing import Any

import orjson
import pytest

from nodes.domain.billing import rules
from nodes.domain.billing.bill import Bill, Corrections
from nodes.domain.point import Location, Point, PointSpec
from nodes.domain.reservation import Reservation, ReservationStatus
from nodes.domain.session import ChargeState, Session, SessionStatus
from nodes.domain.tariffs.pricing import price_cdr, price_usage, read_tariff, simple_tariff, simple_usage
from nodes.features.billing.cdr_export import CdrFormat
from nodes.features.billing.lists import bill_json
from tests.nodes.domain.tariffs.pricing.tariffs import element

pytestmark = pytest.mark.slow

START_MS = 1_777_878_000_000
ZONE = "America/Recife"
POINT = Point(
    "server1." + "p" * 60,
    PointSpec("Centro", Location(-8.06, -34.87, "Rua da Aurora 10, 50050-000 Recife"), 22_000, None, 189),
    1,
)
FEES = {
    "energy": 0.289,
    "start_fee": 1,
    "idle": {"after_min": 10, "per_min": 0.1},
    "reservation": {"per_min": 0.05, "no_show_fee": 5},
    "times": [{"from": "05:00", "until": "06:00", "energy": 0.19}],
}
TARIFFS = [
    None,
    FEES | {"taxes": {"ICMS": 18, "ISS": 5}, "tax_included": "yes"},
    FEES | {"vat": 19, "tax_included": "no", "min_price": 9},
    FEES | {"taxes": {"ICMS": {"percent": 18, "basis": "gross"}, "X": 10}, "tax_included": "no"},
    FEES | {"idle": {"per_min": 0.1, "max": 0.5}, "vat": 19, "tax_included": "yes"},
]
COMMON: dict[str, Any] = {
    "point_id": POINT.id,
    "driver_id": "João",
    "price_per_kwh_minor": 189,
    "currency": "BRL",
    "epoch": 1,
    "seq": 2,
}


def drafts(written: dict[str, Any] | None, random: Random) -> tuple[Any, list[Bill]]:
    tariff = None if written is None else read_tariff(written, "BRL").tariff
    common = COMMON | {"tariff_id": tariff and "server1.t.v1", "time_zone": ZONE}
    energy_wh = random.choice((0, random.randrange(1, 20_000)))
    full_ms = START_MS + random.randrange(3_600_000, 9_000_000)
    session = Session(
        id=f"{POINT.id}.s1-2",
        reservation_id=f"{POINT.id}.r1-1",
        status=SessionStatus.COMPLETED,
        started_ms=START_MS,
        reserved_ms=START_MS - 600_000,
        ended_ms=full_ms + random.randrange(2_000_000),
        energy_wh=energy_wh,
        max_power_w=22_000,
        curve=((full_ms, energy_wh),),
        states=((full_ms, ChargeState.IDLE),),
        **common,
    )
    changes = (Corrections(), Corrections(refund_minor=random.randrange(1, 400)), Corrections(is_free=True))
    made = [rules.session_bill(session, POINT, None, tariff, each) for each in (*changes, Corrections(assigned_wh=777))]
    for status in (ReservationStatus.NO_SHOW, ReservationStatus.CANCELED) if tariff else ():
        times = {"start_ms": START_MS, "end_ms": full_ms, "released_ms": START_MS + 900_000, "created_ms": 0}
        unused = Reservation(id=f"{POINT.id}.r1-1", status=status, **times, **common)  # type: ignore[arg-type]
        made += (rules.reservation_bill(unused, POINT, None, tariff, each) for each in changes)  # type: ignore[arg-type]
    return tariff, [replace(each, id="server1.b1", number=1) for each in made]


@pytest.mark.parametrize("version", ["2.2.1", "2.3.0"])
@pytest.mark.parametrize("written", TARIFFS, ids=["simple", "gross", "net", "tax of gross", "idle cap"])
def test_a_cdr_priced_again_has_its_bills_totals(written: dict[str, Any] | None, version: str) -> None:
    for seed in range(5):
        tariff, bills = drafts(written, Random(seed))
        for bill in bills:
            assert sum(each.incl_minor for each in bill.lines) == bill.incl_minor
            assert sum(each.amount_minor for each in bill.taxes) == bill.incl_minor - bill.excl_minor
            both = bill, replace(rules.credit_of(bill), id="server1.b2")
            cdr, credit = (orjson.loads(orjson.dumps(CdrFormat(version).cdr(bill_json(each), tariff))) for each in both)
            for each, of in zip((cdr, credit), both, strict=True):
                check = price_cdr(each, {}, each["cdr_location"].get("time_zone"))
                assert check.priced is not None, check.problems
                assert (
                    (check.priced.excl_minor, check.priced.incl_minor)
                    == (of.excl_minor, of.incl_minor)
                    == check.stated_minor
                )
            assert (credit["credit"], credit["credit_reference_id"]) == (True, cdr["id"])
            assert {name for name in cdr if cdr[name] != credit[name]} <= {"id", "total_cost"}


@pytest.mark.parametrize("version", ["2.2.1", "2.3.0"])
@pytest.mark.parametrize("has_duration", [False, True])
def test_the_cdr_of_a_bill_with_skipped_time_has_the_bills_total(version: str, has_duration: bool) -> None:
    """A charge of an hour, in whose middle the clock has skipped nine hours."""
    late_fees = [element("TIME", 18, min_duration=4 * 3_600)] if has_duration else []
    tariff = read_tariff({"elements": [*late_fees, element("TIME", 6)]}, "BRL").tariff
    session = Session(
        id=f"{POINT.id}.s1-2",
        reservation_id=f"{POINT.id}.r1-1",
        status=SessionStatus.COMPLETED,
        started_ms=START_MS,
        ended_ms=START_MS + 36_000_000,
        metered_ms=START_MS + 36_000_000,
        energy_wh=11_000,
        max_power_w=22_000,
        states=((START_MS + 1_800_000, ChargeState.SKIPPED), (START_MS + 34_200_000, ChargeState.TIMED)),
        tariff_id="server1.t.v1",
        **COMMON,
    )
    bill = replace(rules.session_bill(session, POINT, None, tariff), id="server1.b1", number=1)
    cdr = orjson.loads(orjson.dumps(CdrFormat(version).cdr(bill_json(bill), tariff)))
    assert price_cdr(cdr, {}, None).priced.incl_minor == bill.incl_minor == 600
    assert ("max_price" in cdr["tariffs"][0]) == has_duration


def test_identifiers_and_places_keep_to_the_limits_of_ocpi() -> None:
    cdr = CdrFormat(party="BR-ABC", country="BRA").cdr(bill_json(drafts(None, Random(0))[1][0]), None)
    place = cdr["cdr_location"]
    token = cdr["cdr_token"]
    for name in (cdr["session_id"], place["id"], place["evse_uid"], token["uid"], token["contract_id"]):
        assert re.fullmatch(r"[ -~]{1,36}", name)
    assert re.fullmatch(r"BR\*ABC\*E[A-Z0-9]{1,30}", place["evse_id"])
    assert (place["address"], place["city"], place["country"]) == ("Rua da Aurora 10", "Recife", "BRA")
    assert place["postal_code"] == "50050-000"
    assert place["coordinates"] == {"latitude": "-8.060000", "longitude": "-34.870000"}


@pytest.mark.parametrize("currency", ["BRL", "JPY", "KWD"])
def test_the_short_way_for_a_price_per_kwh_equals_the_calculator(currency: str) -> None:
    for energy_wh in (1, 500, 10_000, 20_450):
        expected = price_usage(simple_tariff(189, currency), simple_usage(START_MS, 3_600_000, 0, energy_wh), None)
        assert rules._by_kwh(START_MS, START_MS + 3_600_000, energy_wh, 189, currency) == expected


def test_a_tax_on_the_gross_price_has_the_equivalent_net_rate() -> None:
    tariff, bills = drafts(
        FEES | {"taxes": {"ICMS": {"percent": 18, "basis": "gross"}}, "tax_included": "yes"}, Random(0)
    )
    cdr = CdrFormat("2.3.0").cdr(bill_json(bills[0]), tariff)
    assert [each.percent for each in bills[0].taxes] == ["18"]
    assert cdr["total_cost"]["taxes"][0]["percentage"] == 21.9512
    assert cdr["tariffs"][0]["elements"][0]["price_components"][0]["vat"] == pytest.approx(1800 / 82)


@pytest.mark.parametrize(
    ("address", "city", "code"),
    [
        ("Rua do Sol, 22", "unknown", None),
        ("Rua do Sol, 2200", "unknown", None),
        ("Avenida Norte, 1578 Bloco Sul", "unknown", None),
        ("Rua do Sol, 22, Boa Vista", "unknown", None),
        ("Rua do Sol, 22, Bloco AB", "unknown", None),
        ("Rua do Sol, 22 - Boa Vista, São Paulo - SP, 01310-100, Brasil", "São Paulo", "01310-100"),
        ("Rua do Sol, 22, Olinda/PE", "Olinda", None),
        ("3 Mill Lane, York, YO1 7HH", "York", "YO1 7HH"),
        ("Dijk 9, 2611 CD Delft, Netherlands", "Delft", "2611 CD"),
        ("Am Markt 1, 60311 Frankfurt am Main", "Frankfurt am Main", "60311"),
        ("Seeweg 4, 8001 Zürich", "Zürich", "8001"),
        ("12 Oak St, Salem, OR 97301, USA", "Salem", "97301"),
        (None, "unknown", None),
    ],
)
def test_city_and_postal_code_are_given_only_if_they_are_recognised(
    address: str | None, city: str, code: str | None
) -> None:
    bill = drafts(None, Random(0))[1][0]
    place = CdrFormat().cdr(bill_json(replace(bill, place=replace(bill.place, address=address))), None)["cdr_location"]
    assert (place["city"], place.get("postal_code")) == (city, code)
