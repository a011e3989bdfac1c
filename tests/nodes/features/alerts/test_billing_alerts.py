"""Warnings and alerts about gaps in tariffs, and about bills that couldn't be made."""

import asyncio
from pathlib import Path

import pytest

from nodes.domain.billing import rules
from nodes.domain.commands import Reserve
from nodes.domain.tariffs.pricing import read_tariff
from nodes.features.stations.ocpp.schemas import Version
from nodes.features.tariffs.entries import TariffEntry
from tests.nodes.domain.tariffs.pricing.tariffs import element
from tests.nodes.features.alerts.alerting import alerts
from tests.nodes.features.billing.charges import bills, correct, with_tariff
from tests.nodes.features.stations.stations import POINTS, site
from tests.nodes.features.stations.virtual_site import VirtualSite, charging, play
from tests.support.task_failures import tolerate


def test_energy_without_a_price_has_an_alert_until_the_tariff_is_changed(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        await with_tariff(place, elements=[element("ENERGY", 1, 700, max_kwh=3)])
        box, _ = await charging(place, Version.V1_6)
        await box.end(5_000)
        await place.restart()
        (alert,) = await alerts(place, "unpriced_energy")
        assert alert["text"] == "Tariff server1.standard.v1 has a gap: 1,000 Wh of bill server1.b1 had no price"
        await with_tariff(place, elements=[element("ENERGY", 1, 700, max_kwh=3), element("ENERGY", 0)])
        await correct(place, 1, refund_minor=1)
        box, _ = await charging(place, Version.V1_6)
        await box.end(5_000)
        assert len(await bills(place)) == 4
        assert await alerts(place, "unpriced_energy") == []

    play(tmp_path, story)


@pytest.mark.parametrize("rule", ["session_bill", "reservation_bill"])
def test_an_error_in_billing_has_an_alert_until_a_later_start_issues_the_bill(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, rule: str
) -> None:
    async def story(place: VirtualSite) -> None:
        await with_tariff(place, energy=1, reservation={"no_show_fee": 4})
        tolerate(ZeroDivisionError)
        monkeypatch.setattr(rules, rule, lambda *_, **__: 1 / 0)
        if rule == "session_bill":
            box, _ = await charging(place, Version.V1_6)
            await box.end(5_000)
        else:
            await place.box()
            await place.ask(Reserve("ana", place.clock.now_ms(), place.clock.now_ms() + 3_600_000))
            await asyncio.sleep(1_000)
        (alert,) = await alerts(place, "billing_failed")
        await place.restart()
        assert await alerts(place, "billing_failed") == [alert]
        monkeypatch.undo()
        await place.restart()
        assert await bills(place, "incl_minor") == [(400,)]
        assert await alerts(place, "billing_failed") == []

    play(tmp_path, story)


async def test_a_gap_is_named_where_it_is_saved_and_where_a_point_can_reach_it(tmp_path: Path) -> None:
    async with site(tmp_path) as place:
        with_gap = {"currency": "BRL", "elements": [element("ENERGY", 1, max_power=50)]}
        assert "from 50 kW" in (await place.ask("PUT", "/v1/tariffs/slow", 422, **with_gap))["detail"]
        # A tariff from an OCPI system is taken as it is.
        place.node.tariffs.put([TariffEntry("slow", read_tariff(with_gap, "BRL").tariff, {})])
        path = f"/v1/points/{POINTS[0]}"
        assert "warnings" not in await place.ask("PATCH", path, tariff="slow")
        assert "tariff slow: energy has no price" in (await place.ask("PATCH", path, max_power_w=50_000))["warnings"][0]
        new = {"id": "fast", "name": "Fast", "max_power_w": 50_000, "connector": "IEC_62196_T2_COMBO", "tariff": "slow"}
        assert (await place.ask("POST", "/v1/points", 201, **new))["warnings"]
        await place.ask("PATCH", f"/v1/points/{POINTS[1]}", max_power_w=50_000)
        yard = {"limit_w": 100_000, "tariff": "slow", "points": [{"point_id": POINTS[1]}]}
        changed = await place.ask("PUT", "/v1/sites/yard", **yard)
        assert changed["warnings"]
        await place.ask("PUT", "/v1/sites/yard", **changed)
