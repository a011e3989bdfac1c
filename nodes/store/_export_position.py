"""How far an export has come, and the cursor from which another request resumes it."""

from base64 import urlsafe_b64decode, urlsafe_b64encode
from dataclasses import astuple, dataclass

import orjson
from pydantic import TypeAdapter

from nodes.store.models import Row
from nodes.store.schema_version import SCHEMA_VERSION

_INTEGERS = range(2**63)


@dataclass(slots=True)
class ExportPosition:
    """A new one begins an export, which updates it with every page."""

    export: str = ""
    node: str = ""
    schema_version: int = SCHEMA_VERSION
    ver: int = 0
    """The last event when the export began. Its journal ends there."""
    removed_ver: int = 0
    """How far retention had come then."""
    table: str = ""
    key: tuple[int | str, ...] = ()
    """With ``table``: the last row so far."""
    rows: int = 0
    is_consistent: bool = True
    is_complete: bool = False

    def last_line(self) -> bytes:
        """Return the line that ends a part of an export."""
        cursor = urlsafe_b64encode(orjson.dumps(astuple(self)[:-1])).rstrip(b"=").decode()
        return orjson.dumps({"next_cursor": cursor}, option=orjson.OPT_APPEND_NEWLINE)


def position_of(cursor: str, export: str, node_id: str, ver: int) -> ExportPosition:
    """Return where that export resumes at a node whose last event is ``ver``. Raises ``ValueError`` with the reason."""
    fields = TypeAdapter(tuple[str, str, int, int, int, str, tuple[int | str, ...], int, bool])
    try:
        position = ExportPosition(*fields.validate_json(urlsafe_b64decode(cursor + "=="), strict=True))
    except ValueError:
        raise ValueError("expected the next_cursor of an export") from None
    if (position.export, position.node) != (export, node_id):
        raise ValueError(f"it belongs to another export than that of {export} at {node_id}")
    if position.schema_version != SCHEMA_VERSION or position.ver > ver:
        raise ValueError("the node was upgraded or restored since the export began; begin it again")
    table = Row.metadata.tables.get(position.table) if export in ("all", position.table) else None
    numbers = (position.ver, position.rows, *(each for each in position.key if isinstance(each, int)))
    if (
        table is None
        or [column.type.python_type for column in table.primary_key] != [type(each) for each in position.key]
        or not all(each in _INTEGERS for each in numbers)
    ):
        raise ValueError("expected the next_cursor of an export")
    return position
