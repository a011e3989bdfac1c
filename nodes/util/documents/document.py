"""YAML 1.2 and JSON files as plain data, with the line and column of every value."""

import json
import os
from collections.abc import Callable, Iterable
from typing import Any

from pydantic import BaseModel

from nodes.util.documents.opened_files import open_file
from nodes.util.documents.parsing import Mark, Positions, fail, json_flaw, parse_json, parse_yaml
from nodes.util.documents.problems import DocumentError, Path, Plain, Problem, dotted, one_line
from nodes.util.documents.text import open_text
from nodes.util.documents.validation import check

BYTES_MAX = 32 * 1024 * 1024  # 20,000 OCPI locations with every optional field
JSON_SUFFIXES = (".json", ".geojson")
WORKBOOK_BEGINNINGS = (b"PK\x03\x04", b"\xd0\xcf\x11\xe0")
"""First bytes of workbooks: a ZIP archive (.xlsx, .ods), and a compound file (.xls, and all workbooks with a
password).
"""


class Document:
    """Plain data with the position of each value in the file.

    ``positions`` may be a function that computes the positions, called when the first position is needed.
    """

    def __init__(
        self,
        path: str,
        data: Plain,
        positions: Positions | Callable[[], Positions],
        base: Document | None = None,
    ) -> None:
        self.path = path
        self.data = data
        self._positions = positions
        self.base = base

    @property
    def positions(self) -> Positions:
        """The position of each value."""
        if not isinstance(self._positions, Positions):
            self._positions = self._positions()
        return self._positions

    def with_data(self, data: Plain, base: Document | None = None) -> Document:
        """Return a document with changed data and the same positions, which stay valid for unchanged paths.

        ``base`` is the document extended by this document. ``locate`` looks there for paths missing from this file.
        """
        return Document(self.path, data, self._positions, base or self.base)

    def locate(self, path: Path, *, on_key: bool = False) -> tuple[str, Mark]:
        """Return the file and position of the value at a path; with ``on_key``, of the path's last key.

        For a path that doesn't exist, returns the position of the nearest enclosing mapping or list.
        """
        while True:
            document: Document | None = self
            while document is not None:
                mark = document.positions.find(path, on_key=on_key)
                if mark is not None:
                    return document.path, mark
                document = document.base
            path = path[:-1]
            on_key = False

    def problem(self, path: Path, message: str, *, on_key: bool = False) -> Problem:
        """Return a problem with the position of the value at a path; with ``on_key``, of the path's last key."""
        file, mark = self.locate(path, on_key=on_key)
        return Problem(file, mark.line, mark.column, dotted(path), one_line(message))

    def problems(self, at: Path, findings: Iterable[Any]) -> list[Problem]:
        """Convert findings about the value at a path to problems.

        Each finding has ``path``, ``message`` and ``on_key``.
        """
        return [self.problem((*at, *finding.path), finding.message, on_key=finding.on_key) for finding in findings]

    def error(self, path: Path, message: str, *, on_key: bool = False) -> DocumentError:
        """Return an error with a single problem at a path."""
        return DocumentError([self.problem(path, message, on_key=on_key)])

    def validate[Model: BaseModel](self, model: type[Model]) -> Model:
        """Return the data as an instance of the model.

        Raises ``DocumentError`` with every problem. An unknown key is located at the key, a missing key at the
        enclosing mapping. A validator's ``ValueError`` whose text begins with ``field: `` is located at the named
        field.
        """
        result = check(model, self.data)
        if isinstance(result, list):
            raise DocumentError(
                self.problem(finding.path, finding.message, on_key=finding.on_key) for finding in result
            )
        return result


def read_document(path: str | os.PathLike[str]) -> Document:
    """Read a YAML 1.2 or JSON file of at most 32 MB, encoded in UTF-8 or UTF-16.

    A file named ``.json`` or ``.geojson`` has to be JSON. Raises ``DocumentError`` for any problem, such as a missing file.
    """
    name = os.fspath(path)
    try:
        with open_file(name) as file:
            content = file.read(BYTES_MAX + 1)
    except OSError as error:
        fail(name, f"cannot be read: {error.strerror or error}")
    except ValueError as error:  # NUL in the name
        fail(ascii(name), f"cannot be read: {error}")
    return parse_document(content, name)


def parse_document(content: bytes | str, name: str) -> Document:
    """Parse a file's content as ``read_document`` does.

    ``name`` is the file's name for messages; the suffix tells whether the content has to be JSON.
    """
    if len(content) > BYTES_MAX:
        fail(name, f"expected at most {BYTES_MAX // 1024**2} MB")
    text = (content if isinstance(content, str) else _decoded(content, name)).removeprefix("\ufeff")
    if not text.strip():
        fail(name, "the file is empty")
    has_to_be_json = name.lower().endswith(JSON_SUFFIXES)
    if has_to_be_json or text.lstrip()[0] in "{[":
        try:
            return Document(name, *parse_json(text, name))
        except json.JSONDecodeError as error:
            if has_to_be_json:
                fail(name, *json_flaw(error, text))
    return Document(name, *parse_yaml(text, name))


def _decoded(content: bytes, name: str) -> str:
    if content.startswith(WORKBOOK_BEGINNINGS):
        fail(name, "expected YAML or JSON, found an Excel workbook or a ZIP archive; recarga show tells what it holds")
    return open_text(content, name).read()
