"""Opens a points file: YAML, JSON, a table, or a small YAML file that names another file and adds to it."""

import os
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path as FilePath
from typing import Annotated, Literal

from pydantic import BaseModel, ConfigDict, Field

from nodes.core.point_search.places import Near
from nodes.features.points_files.columns import Column, columns_of, fields_of, is_required
from nodes.features.points_files.draft import defaults_of
from nodes.features.points_files.geojson import FEATURES_KEY, PLACE_COLUMNS, with_feature_columns
from nodes.features.points_files.ocpi import is_location
from nodes.features.points_files.registers import Register, register_of
from nodes.features.points_files.table_document import TableDocument
from nodes.util.documents import Document, DocumentError, Plain, Problem, read_document
from nodes.util.documents.opened_files import open_file
from nodes.util.documents.table_json import JsonTable, is_json, lists_in, read_records
from nodes.util.documents.tables import Table, read_content, read_table
from nodes.util.documents.validation import value_at
from nodes.util.documents.workbooks import is_workbook

FILE_KEY = "file"
DEFAULTS_ADVICE = "give it in another points file: {{file: {file}, defaults: {{{key}: …}}}}"
NEAR_ADVICE = "take a part of it by another one: {{file: {file}, near: {{lat: …, lon: …, radius_m: 5000}}}}"
_TABLE_SUFFIXES = (".csv", ".tsv", ".tab", ".csv.gz", ".tsv.gz")
_WORKBOOK_SUFFIXES = (".xlsx", ".xlsm", ".xlsb", ".xls", ".ods")
_SHEET_KEY = "the key sheet of a points file that names this one"
_DOCUMENT_SUFFIXES = (".json", ".geojson", ".yaml", ".yml")

_KEYS_OF_FORMATS = {FILE_KEY, "points", FEATURES_KEY, "elements", "evses"}
"""Keys of the formats that have readers of their own: Recarga's, GeoJSON, OpenStreetMap and an OCPI Location."""
_PLACES = ({"latitude", "longitude"}, {"coordinates"})

Option = Literal[
    "id", "name", "latitude", "longitude", "coordinates", "address", "power_kw", "power_w", "connector", "price_per_kwh",
    "price_per_kwh_minor", "currency", "quantity", "time_zone",
]  # fmt: skip
"""The fields to which the key ``columns`` can map a table's columns."""


class _Strict(BaseModel):
    model_config = ConfigDict(strict=True, extra="forbid", defer_build=True)


class NearModel(_Strict):
    """A circle, with its centre in WGS 84 degrees."""

    lat: Annotated[float, Field(ge=-90, le=90)]
    lon: Annotated[float, Field(ge=-180, le=180)]
    radius_m: Annotated[float, Field(gt=0, le=20_100_000)]


class SourceModel(_Strict):
    """A points file that names another file, and adds defaults and options."""

    file: Annotated[str, Field(min_length=1)]
    """Path of the named file, relative to the naming file."""
    sheet: Annotated[str, Field(min_length=1)] | None = None
    """The sheet to read, in a workbook with several tables of points."""
    defaults: dict[str, object] = {}
    near: NearModel | None = None
    columns: dict[Option, str | None] = {}
    """The column's name for each field whose column isn't recognised automatically; None if there is no column."""
    invalid_rows: Literal["error", "skip"] = "error"
    """Whether a table's invalid rows are errors, or are left out with a warning."""
    sites: list[object] = []
    tariffs: object = None
    groups: object = None
    company: object = None


@dataclass(frozen=True, slots=True)
class Source:
    """An open points file, with the additions of a wrapping file, if any."""

    document: Document
    adds: Document | None = None
    """The file that names ``document``."""
    near: Near | None = None
    """Only the points in this circle are read."""
    columns: dict[str, Column] = field(default_factory=dict)
    """The column of each field. Only for an operator's own table."""
    register: Register | None = None
    """The public register that the table comes from, if any."""
    skips_invalid_rows: bool = False
    column_notes: list[str] = field(default_factory=list)
    """A note for each guessed column that is ignored because no cell is usable."""

    def defaults(self, problems: list[Problem]) -> dict[str, Plain]:
        """Return the defaults that the naming file adds."""
        return {} if self.adds is None else defaults_of(self.adds, problems)

    def column_names(self) -> dict[str, str]:
        """Return the name of each field's column."""
        document = self.document
        if not isinstance(document, TableDocument):
            return {}
        return {name: document.table.header[column.index] for name, column in self.columns.items()}

    def ignored_columns(self) -> list[str]:
        """Return the names of the columns of an operator's own table that no field is read from."""
        document = self.document
        if not isinstance(document, TableDocument) or self.register is not None:
            return []
        taken = {column.index for column in self.columns.values()}
        return [name for index, name in enumerate(document.table.header) if name and index not in taken]


def open_points_file(path: str | os.PathLike[str]) -> Source:
    """Open a points file, following a reference to another file. Raises ``DocumentError``."""
    document = _open(os.fspath(path))
    if isinstance(document, TableDocument):
        return _table(document, None, None, {})
    root = document.data
    if not isinstance(root, dict) or FILE_KEY not in root or "points" in root:
        return Source(document)
    given = document.validate(SourceModel)
    name = str(FilePath(path).parent / given.file)
    named = _open(name) if given.sheet is None else TableDocument(read_records(name, given.sheet))
    if isinstance(named.data, dict) and FILE_KEY in named.data and "points" not in named.data:
        raise document.error((FILE_KEY,), "expected a file with points, found one that names another file")
    near = None if given.near is None else Near(given.near.lat, given.near.lon, given.near.radius_m)
    columns = {str(option): name for option, name in given.columns.items()}
    skips = given.invalid_rows == "skip"
    if isinstance(named, TableDocument):
        table = named.table
    elif not (columns or skips):
        return Source(named.with_data(named.data, document), document, near)
    elif is_json(read_content(name)):
        table = read_records(name, None, has_places)
    else:
        raise document.error(("columns" if columns else "invalid_rows",), f"{given.file} is no table", on_key=True)
    if isinstance(table, JsonTable):
        if table.at == (FEATURES_KEY,):
            table = with_feature_columns(table)
            columns = columns if columns.get("coordinates") else PLACE_COLUMNS | columns
        table = table.with_nested(filter(None, columns.values()))
    if skips:
        table = table.without_broken_rows()
    source = _table(TableDocument(table, document), document, near, columns)
    for option, header in columns.items():
        if header is None and is_required(option, source.columns):
            message = f"expected a column's name, found null; {option} is required, as no other column replaces it"
            raise document.error(("columns", option), message)
    return replace(source, skips_invalid_rows=skips)


def _table(
    document: TableDocument, adds: Document | None, near: Near | None, columns: Mapping[str, str | None]
) -> Source:
    register = None if columns else register_of(document.table)
    if register is not None:
        return Source(TableDocument(document.table.without_broken_rows(), adds), adds, near, register=register)
    notes: list[str] = []
    return Source(document, adds, near, columns_of(document.table, columns, notes), column_notes=notes)


def _open(name: str) -> Document:
    """Open a file as a document or as a table.

    The file is a table if its name says so, if it holds a list of rows, or if it is neither YAML nor JSON.
    """
    if _is_workbook(name):
        return TableDocument(read_records(name, None, has_places, _SHEET_KEY))
    if name.lower().endswith(_TABLE_SUFFIXES + _WORKBOOK_SUFFIXES):  # some programs call their CSV .xls
        return TableDocument(read_table(name))
    must_be_document = name.lower().endswith(_DOCUMENT_SUFFIXES)
    document = None
    try:
        document = read_document(name)
        if _are_rows(document.data):
            return TableDocument(read_records(name, None, has_places))
    except DocumentError:
        if must_be_document:
            raise
    if document is not None and (must_be_document or isinstance(document.data, (dict, list))):
        return document
    try:
        return TableDocument(read_table(name))
    except DocumentError:
        return document or read_document(name)


def _is_workbook(name: str) -> bool:
    try:
        with open_file(name) as file:
            return is_workbook(file.read(8))
    except OSError, ValueError:  # the other readers say why
        return False


def has_places(table: Table) -> bool:
    """Whether a table has columns with coordinates, or is a public register."""
    return any(fields_of(table.header) >= place for place in _PLACES) or register_of(table) is not None


def _are_rows(data: Plain) -> bool:
    """Whether this is a list of flat objects with a place, as data frames are saved, or a mapping that holds such a list."""
    if isinstance(data, dict) and not _KEYS_OF_FORMATS.isdisjoint(data):
        return False
    firsts = (value_at(data, (*at, 0)) for at in lists_in(data) if _KEYS_OF_FORMATS.isdisjoint(at))
    rows = (first for first in firsts if isinstance(first, dict) and not is_location(first))
    return any(fields_of(list(row)) >= place for row in rows for place in _PLACES)
