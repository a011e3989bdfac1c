"""Charges in the store, on SQLite and PostgreSQL: those of older versions, and names without accents."""

from dataclasses import replace
from pathlib import Path

import pytest
from sqlalchemy import make_url, text

from nodes.domain.billing.bill import Bill, BillQuery, Place
from nodes.domain.billing.charges import ChargeQuery, ChargeStatus
from nodes.features.billing.queries import list_charges
from nodes.node import LOADERS
from nodes.ports import Batch
from nodes.store.sql_store import SqlStore
from tests.nodes.contracts.author import NOW
from tests.nodes.store.older_databases import connected, write_older


@pytest.mark.parametrize("kind", ["sqlite", pytest.param("postgres", marks=pytest.mark.long)])
async def test_a_session_from_before_bills_is_listed_once(kind: str, tmp_path: Path, request) -> None:
    place = tmp_path if kind == "sqlite" else make_url(request.getfixturevalue("new_database")())
    write_older(place, 6)
    with connected(place) as connection:
        connection.execute(text("update session set driver_id = 'Márcia Sá'"))
        sessions = {row.id: row for row in connection.execute(text("select * from session"))}
    old = next(each for each in sessions.values() if each.status == "COMPLETED")
    store = SqlStore(place, "server1", answer_retention_s=60)
    store.open(NOW, LOADERS)

    async def found(part: str) -> tuple[dict[str, ChargeStatus], int]:
        query = BillQuery(is_by_end=True, driver_contains=part, limit=100)
        charges, totals = await store.read_long(list_charges, ChargeQuery(query, NOW))
        assert len({each.id for each in charges}) == len(charges) == sum(each.charges for each in totals)
        return {each.id: each.status for each in charges}, sum(each.cost_minor for each in totals)

    try:
        states, cost_minor = await found("marcia")
        assert (states.keys(), states[old.id]) == (sessions.keys(), ChargeStatus.UNBILLED)
        assert cost_minor == sum(each.cost_minor for each in sessions.values() if each.status != "INVALID") > 0
        bill = Bill(
            id="server1.b1", number=1, session_id=old.id, point_id=old.point_id, site_id=None, driver_id="MÁRCIA SÁ",
            tariff_id=None, price_per_kwh_minor=1, time_zone=None, currency=old.currency, started_ms=NOW, ended_ms=NOW,
            incl_minor=old.cost_minor + 5, place=Place("A", None, None, None, None, 22_000, None),
        )  # fmt: skip
        batch = Batch()
        batch.register(bill)
        batch.register(replace(bill, id="server1.b2", number=2, session_id=None, driver_id="100%"))
        await store.append(batch)
        assert await found("rcia s") == (states | {old.id: ChargeStatus.BILLED}, cost_minor + 5)
        assert (await found("%"))[0] == {"server1.b2": ChargeStatus.BILLED}
        assert await found("m_rcia") == ({}, 0)
    finally:
        await store.close()
