"""The SQLModel classes agree with the records, and programs read a node's database through them."""

from pathlib import Path

import pytest
from sqlalchemy import BigInteger, Column, String, Table
from sqlalchemy.dialects import postgresql
from sqlmodel import Session, create_engine, func, select

from nodes.domain.commands import CreatePoint, Reserve
from nodes.domain.reservation import ReservationStatus
from nodes.errors import StoreError
from nodes.node import LOADERS
from nodes.ports import Batch
from nodes.store.database import SqliteDatabase
from nodes.store.models import PointRow, ReservationRow, Row
from nodes.store.postgres.text import PlainText
from nodes.store.row_conversion import _stored_fields
from tests.nodes.contracts.author import NOW, SPEC, Author

COLUMNS = [column for table in Row.metadata.tables.values() for column in table.c]


@pytest.mark.parametrize(
    "model", [each for each in Row.__subclasses__() if each.record], ids=lambda each: each.__name__
)
def test_a_model_has_a_column_for_every_stored_field_of_its_record(model) -> None:
    fields = {member.column: member for _, member in _stored_fields(model.record)}
    assert set(model.model_fields) - {"folded_driver"} == set(fields)
    assert [
        name for name, member in fields.items() if member.is_optional and not model.__table__.c[name].nullable
    ] == []


def test_text_is_plain_on_postgresql() -> None:
    """A column without ``sa_type`` would sort by the server's language, and refuse NUL."""
    texts = [each for each in COLUMNS if isinstance(getattr(each.type, "impl", each.type), String)]
    assert len(texts) > 50
    dialect = postgresql.dialect()
    assert [str(each) for each in texts if not isinstance(each.type.dialect_impl(dialect), PlainText)] == []


def test_times_and_energies_have_64_bits() -> None:
    large = [each for each in COLUMNS if each.name.endswith(("_ms", "_wh"))]
    assert large
    assert [str(each) for each in large if not isinstance(each.type, BigInteger)] == []


def test_a_nodes_database_is_read_through_the_models(tmp_path: Path) -> None:
    database = SqliteDatabase(tmp_path, "server1", answer_retention_s=60)
    author = Author(None, database.open(NOW, LOADERS))
    events, _ = author.act(CreatePoint(SPEC), NOW)
    for hour, driver in enumerate(("ana", "bia", "ana"), 1):
        start_ms = NOW + hour * 3_600_000
        events += author.act(Reserve(driver, start_ms, start_ms + 1_800_000), NOW, f"key-{hour}")[0]
    database.append(Batch(events))
    database.close()
    engine = create_engine(f"sqlite:///{database.path}")
    with Session(engine) as session:
        of_ana = session.exec(select(ReservationRow).where(ReservationRow.driver_id == "ana")).all()
        reserved = select(func.count()).where(ReservationRow.status == ReservationStatus.RESERVED)
        assert sorted(row.idempotency_key for row in of_ana) == ["key-1", "key-3"]
        assert session.exec(reserved).one() == 3
        assert [(row.name, row.seq) for row in session.exec(select(PointRow))] == [(SPEC.name, 4)]
    engine.dispose()


def test_a_database_that_lacks_a_table_is_refused_at_the_start(tmp_path: Path) -> None:
    database = SqliteDatabase(tmp_path, "server1", answer_retention_s=60)
    database.open(NOW, LOADERS)
    database.close()
    later = Table("voucher", Row.metadata, Column("id", String, primary_key=True))
    try:
        with pytest.raises(StoreError, match="no such table: voucher"):
            database.open(NOW, LOADERS)
    finally:
        Row.metadata.remove(later)


def test_a_record_that_can_be_deleted_has_a_model_that_deletes_or_marks_its_row():
    for model in Row.__subclasses__():
        is_deletable = hasattr(model.record, "is_deleted")
        assert model.deletes_rows + ("is_deleted" in model.model_fields) == is_deletable, model
