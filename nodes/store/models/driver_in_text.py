"""SQL expressions that find a driver's name inside a text column, and the indexes on these expressions.

The database keeps such an index by itself, also through an erasure, and no further column holds the name.
"""

from typing import Any

from sqlalchemy import ColumnElement, Index, column
from sqlalchemy.ext.compiler import compiles
from sqlalchemy.sql.compiler import SQLCompiler
from sqlalchemy.sql.functions import FunctionElement


class DriverInJson(FunctionElement[str]):
    """The first ``driver_id`` of a JSON text, up to the next quotation mark; NULL if the text has none.

    Names with a quotation mark can share a value, so a caller checks the rows that it finds.
    """

    inherit_cache = True


class DriverInKey(FunctionElement[str]):
    """The driver whose token has sent a stored idempotency key; NULL for the keys of other callers."""

    inherit_cache = True


# The texts are literal, because a database uses an index on an expression only if the query has the same expression.
@compiles(DriverInJson)
def _driver_in_json(element: DriverInJson, compiler: SQLCompiler, **options: Any) -> str:
    text = compiler.process(element.clauses, **options)
    if compiler.dialect.name == "postgresql":
        return f"""substring({text} from '"driver_id":"([^"]*)"')"""
    rest = f"""substr({text}, nullif(instr({text}, '"driver_id":"'), 0) + 13)"""
    return f"""substr({rest}, 1, instr({rest}, '"') - 1)"""


@compiles(DriverInKey)
def _driver_in_key(element: DriverInKey, compiler: SQLCompiler, **options: Any) -> str:
    key = compiler.process(element.clauses, **options)
    if compiler.dialect.name == "postgresql":
        return rf"substring({key} from E'\\ndriver (.*)')"
    return f"substr({key}, nullif(instr({key}, char(10) || 'driver '), 0) + 8)"


def driver_index(name: str, expression: type[FunctionElement[str]], column_name: str) -> Index:
    """Return an index of the rows in which the expression finds a driver."""
    driver: ColumnElement[str] = expression(column(column_name))
    return Index(name, driver, sqlite_where=driver.is_not(None))
