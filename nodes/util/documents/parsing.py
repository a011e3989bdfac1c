"""Parses YAML 1.2 and JSON text into plain data and the line and column of every value.

A text becomes a stream of events (a value, the start of a mapping), from which ``_Builder`` makes data and positions.
For YAML the events come from PyYAML's C parser, libyaml; the meaning of unquoted text is decided here, by the core schema.
JSON is read by the C parser of the standard library, and needs events only when the text breaks a rule or a position is
asked for.

Not supported in YAML: tags, merge keys (``<<``, which YAML 1.2 dropped), keys that are not strings, more than one
document. Aliases are expanded into copies, and count against the bound on values.
"""

import copy
import json
import math
import re
import unicodedata
from bisect import bisect_right
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Literal, NamedTuple, NoReturn

import orjson

if TYPE_CHECKING:
    from yaml import MarkedYAMLError

from nodes.util.documents.problems import (
    PROBLEMS_MAX,
    TOO_MANY_PROBLEMS,
    DocumentError,
    Path,
    Plain,
    Problem,
    found,
    quoted,
    without_comma,
)

VALUES_MAX = 1_000_000  # with aliases expanded; 20,000 points of 16 values, three times over
CHARS_PER_VALUE = 64  # long text counts as that many values, or repeating it would get round the bound
DEPTH_MAX = 64  # what people write stays under 10; far below Python's recursion limit
INTEGER_LIMITS = (-(2**63), 2**64 - 1)  # what SQLite, orjson and other JSON readers can hold

_UNPRINTABLE = re.compile(r"[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x84\x86-\x9f\ud800-\udfff\ufffe\uffff]")
_ENDS_COMMENT = re.compile(r"(?:^|[ \t])#[^\n\r#]*?[\x85\u2028\u2029](?=[ \t]*[^\s#])", re.MULTILINE)
"""Matches a comment up to a character that ends a line for libyaml, but not for editors."""
_SPOILT_KEY = re.compile(r"(?:[\w-]*:|-)?[\xa0\u2007\u202f]")
_SPOILS_LINE = re.compile(r" *-?[\xa0\u2007\u202f]|[^\n#]*?(?::[\xa0\u2007\u202f]|[\x85\u2028\u2029])")
"""Match up to a no-break space where YAML needs a space. The second also matches up to an invisible end of a line."""
_JSON_TOKEN = re.compile(r'"[^"\\]*(?:\\.[^"\\]*)*"|[{}\[\]]|[^\s{}\[\]:,"]+', re.DOTALL)
_JSON_SPACE = " \t\r\n"
_LINE_END = re.compile(r"\r\n|\r|\n")
_WORDS: dict[str, Plain] = {
    **dict.fromkeys(("true", "True", "TRUE"), True),
    **dict.fromkeys(("false", "False", "FALSE"), False),
    **dict.fromkeys(("null", "Null", "NULL", "~", ""), None),
}
NUMBER = re.compile(
    r"(?P<integer>[-+]?[0-9]+|0o[0-7]+|0x[0-9a-fA-F]+)"
    r"|(?P<decimal>[-+]?(?:\.[0-9]+|[0-9]+(?:\.[0-9]*)?)(?:[eE][-+]?[0-9]+)?)"
    r"|[-+]?\.(?:inf|Inf|INF)|\.(?:nan|NaN|NAN)"
)
_INTEGER = re.compile("[-+]?[0-9]+")
_COMMA_NUMBER = re.compile(r"[-+]?[0-9]+,[0-9]+")
_INTEGER_CHARS_MAX = 66  # 64 bits in any base, with sign and prefix


class Mark(NamedTuple):
    """A position in a text: line and column, both from 1, the column in characters."""

    line: int
    column: int


START = Mark(1, 1)


@dataclass(slots=True)
class Positions:
    """The positions of a mapping or list, and of its keys and values. A scalar has only a mark."""

    mark: Mark
    keys: dict[str, Mark] = field(default_factory=dict)
    values: dict[str | int, Positions | Mark] = field(default_factory=dict)

    def find(self, path: Path, *, on_key: bool = False) -> Mark | None:
        """Return the position of the value at a path; with ``on_key``, of the path's last key. None: there is no such path."""
        here: Positions | Mark | None = self
        for index, step in enumerate(path, 1):
            if not isinstance(here, Positions):
                return None
            here = here.keys.get(str(step)) if on_key and index == len(path) else here.values.get(step)
        return here.mark if isinstance(here, Positions) else here


def fail(file: str, message: str, mark: Mark = START, path: Path = ()) -> NoReturn:
    """Raise a ``DocumentError`` with a single problem."""
    raise DocumentError.of(file, *mark, path, message)


class Lines:
    """Turns offsets in a text into marks. Lines end as YAML's and JSON's do: LF, CR LF or CR."""

    def __init__(self, text: str) -> None:
        self._starts = [0, *(end.end() for end in _LINE_END.finditer(text))]

    def mark(self, offset: int) -> Mark:
        """Return the position of the character at an offset."""
        line = bisect_right(self._starts, offset)
        return Mark(line, offset - self._starts[line - 1] + 1)


# Events, and the data and positions built from them.


_Kind = Literal["unquoted", "quoted", "alias", "mapping", "list", "end"]


class _Event(NamedTuple):
    kind: _Kind
    mark: Mark
    text: str = ""
    """The text of a scalar, or the name of an alias."""
    anchor: str | None = None
    tag: str | None = None


class _Built(NamedTuple):
    """A finished value."""

    data: Plain
    positions: Positions | Mark
    size: int
    """Number of values contained, including the value itself; long text counts as several."""


class _Builder:
    """Builds data and positions from the events of a text, within the bounds.

    ``_problems`` collects problems after which reading can go on, such as a duplicate key. Any other problem raises
    ``DocumentError``.
    """

    def __init__(self, file: str, events: Iterator[_Event], *, is_json: bool = False) -> None:
        self._file = file
        self._events = events
        self._is_json = is_json
        self._problems: list[Problem] = []
        self._size = 0
        self._anchors: dict[str, _Built | None] = {}
        """The anchored values by name; None while a value is being built."""

    def build(self) -> tuple[Plain, Positions]:
        """Return the data and positions of the whole text. Raises ``DocumentError``."""
        try:
            event = next(self._events, None)
            if event is None:
                fail(self._file, "the document is empty")
            data, positions, _ = self._value(event, ())
            next(self._events, None)  # has the parser read to the end of the text
            if _size_of(data) is None:  # only aliases get here; the others are refused where they begin
                fail(self._file, f"expected at most {DEPTH_MAX} levels of nesting")
        except DocumentError as error:
            raise DocumentError([*self._problems, *error.problems]) from None
        if self._problems:
            raise DocumentError(self._problems)
        return data, positions if isinstance(positions, Positions) else Positions(positions)

    def _value(self, event: _Event, path: Path) -> _Built:
        kind, mark, _, anchor, tag = event
        if kind == "alias":
            return self._copy(event, path)
        if tag is not None:
            self._flaw(mark, f"tags are not supported, found {quoted(tag)}; put text in quotes instead", path)
        before = self._size
        self._count(1, event, path)
        if kind in ("mapping", "list"):
            if len(path) >= DEPTH_MAX:
                fail(self._file, f"expected at most {DEPTH_MAX} levels of nesting", mark, path)
            if anchor is not None:
                self._anchors[anchor] = None
            positions = Positions(mark)
            data = self._mapping(positions, path) if kind == "mapping" else self._list(positions, path)
            built = _Built(data, positions, self._size - before)
        else:
            built = _Built(self._scalar(event, path), mark, self._size - before)
        if anchor is not None:
            self._anchors[anchor] = built
        return built

    def _list(self, positions: Positions, path: Path) -> Plain:
        data: list[Plain] = []
        while (event := next(self._events)).kind != "end":
            index = len(data)
            value, positions.values[index], _ = self._value(event, (*path, index))
            data.append(value)
        return data

    def _mapping(self, positions: Positions, path: Path) -> Plain:
        data: dict[str, Plain] = {}
        last: _Event | None = None
        while (event := next(self._events)).kind != "end":
            if last is not None and _is_decimal_comma(last, event):
                number = f"{last.text},{event.text}"
                name = next(reversed(data))
                message = f"expected a decimal point, found a comma; write {without_comma(number)} instead of {number}"
                self._flaw(last.mark, message, (*path, name))
                next(self._events)  # the empty value
                continue
            key = self._key(event, path)
            if key in data:
                message = f"duplicate key {quoted(key)}, also at line {positions.keys[key].line}"
                self._flaw(event.mark, message, (*path, key))
            mark = positions.keys.setdefault(key, event.mark)
            event = next(self._events)
            if event.kind == "unquoted" and not event.text:  # not written: null, at the key
                event = event._replace(mark=mark)
            last = event
            data[key], positions.values[key], _ = self._value(event, (*path, key))
        return data

    def _key(self, event: _Event, path: Path) -> str:
        kind, mark, text, anchor, tag = event
        if kind in ("alias", "mapping", "list"):
            what = f"the alias {quoted('*' + text)}" if kind == "alias" else f"a {kind}"
            fail(self._file, f"expected a key that is text, found {what}", mark, path)
        value = self._scalar(event, path)
        if tag is not None:
            self._flaw(mark, f"tags are not supported, found {quoted(tag)}; put text in quotes instead", path)
        elif not isinstance(value, str):
            self._flaw(mark, f"expected a key that is text, found {found(value)}; put it in quotes", path)
        elif kind == "unquoted" and value == "<<":
            self._flaw(mark, "merge keys (<<) are not part of YAML 1.2", path)
        elif anchor is not None:
            self._flaw(mark, "an anchor (&) cannot stand before a key", path)
        return text

    def _scalar(self, event: _Event, path: Path) -> Plain:
        text = event.text
        if len(text) >= CHARS_PER_VALUE:
            self._count(len(text) // CHARS_PER_VALUE, event, path)
        if event.kind == "unquoted":
            try:
                return _plain_value(text, is_json=self._is_json)
            except ValueError as error:
                self._flaw(event.mark, str(error), path)
                return None
        if not text.isascii():
            try:
                text.encode()
            except UnicodeEncodeError:
                fail(
                    self._file,
                    f"expected valid Unicode, found an unpaired surrogate in {text[:60]!a}",
                    event.mark,
                    path,
                )
        return text

    def _copy(self, alias: _Event, path: Path) -> _Built:
        name = alias.text
        if name not in self._anchors:
            fail(self._file, f"the anchor {quoted('&' + name)} is not defined before this alias", alias.mark, path)
        built = self._anchors[name]
        if built is None:
            fail(self._file, f"the alias {quoted('*' + name)} is inside the value that it refers to", alias.mark, path)
        self._count(built.size, alias, path)
        return built._replace(data=copy.deepcopy(built.data))

    def _count(self, more: int, event: _Event, path: Path) -> None:
        self._size += more
        if self._size > VALUES_MAX:
            message = f"expected at most {VALUES_MAX:,} values in a document, aliases expanded"
            fail(self._file, message, event.mark, path)

    def _flaw(self, mark: Mark, message: str, path: Path) -> None:
        self._problems += DocumentError.of(self._file, *mark, path, message).problems
        if len(self._problems) >= PROBLEMS_MAX:
            fail(self._file, TOO_MANY_PROBLEMS)


def _is_decimal_comma(value: _Event, key: _Event) -> bool:
    """Whether a value and the next key are a number with a decimal comma: ``{lat: -12,97}`` has keys ``lat``,
    ``97``.
    """
    comma = value.mark.column + len(value.text)
    return (
        (value.kind, key.kind) == ("unquoted", "unquoted")
        and key.text.isdecimal()
        and _INTEGER.fullmatch(value.text) is not None
        and key.mark == (value.mark.line, comma + 1)
    )


def _plain_value(text: str, *, is_json: bool) -> Plain:
    """Interpret unquoted text by YAML 1.2's core schema: ``22:00`` and ``yes`` are text, ``010`` is ten.

    Raises ``ValueError`` for a number that is not finite or has more than 64 bits. In JSON, unquoted text other than a
    number, a boolean or null raises the same error.
    """
    if text in _WORDS:
        return _WORDS[text]
    number = NUMBER.fullmatch(text)
    if number is None and not is_json:
        return text
    kind = None if number is None else number.lastgroup
    if kind == "decimal" and math.isfinite(decimal := float(text)):
        return decimal
    if kind == "integer" and len(text) <= _INTEGER_CHARS_MAX:
        integer = int(text, 0 if text[:2] in ("0o", "0x") else 10)
        if INTEGER_LIMITS[0] <= integer <= INTEGER_LIMITS[1]:
            return integer
    raise ValueError(f"expected a finite number of at most 64 bits, found {text[:40]}")


def _size_of(data: Plain) -> int | None:
    """Return the number of values, or None if the nesting is too deep."""
    size = 1
    level = [data]
    for _ in range(DEPTH_MAX + 1):
        containers = [part for part in level if isinstance(part, (dict, list))]
        if not containers:
            return size
        level = [
            part
            for container in containers
            for part in (container.values() if isinstance(container, dict) else container)
        ]
        size += len(level)
    return None


def _is_within_bounds(data: Plain, text: str) -> bool:
    """Whether data read without ``_Builder`` is certainly within the builder's bounds."""
    size = _size_of(data)
    if size is None or size + len(text) // CHARS_PER_VALUE > VALUES_MAX:
        return False
    try:
        orjson.dumps(data)
    except TypeError:  # a number of more than 64 bits, or half of a surrogate pair
        return False
    return True


# YAML.


def parse_yaml(text: str, file: str) -> tuple[Plain, Positions]:
    """Return the data of a YAML text, and the positions. Raises ``DocumentError``."""
    if bad := _UNPRINTABLE.search(text):
        fail(file, f"unexpected character U+{ord(bad[0]):04X}; is this a text file?", Lines(text).mark(bad.start()))
    if bad := _ENDS_COMMENT.search(text):
        fail(file, *_invisible_flaw(bad, text))
    return _Builder(file, _yaml_events(text, file)).build()


def require_libyaml(file: str) -> None:
    """Raise ``DocumentError`` about a YAML file if PyYAML was built without its C parser and writer."""
    import yaml

    if not yaml.__with_libyaml__:
        fail(file, "PyYAML was built without libyaml; install libyaml's headers, and reinstall PyYAML", START)


def _yaml_events(text: str, file: str) -> Iterator[_Event]:
    import yaml

    require_libyaml(file)
    documents = 0
    mark = START
    try:
        for event in yaml.parse(text, Loader=yaml.CSafeLoader):
            mark = Mark(event.start_mark.line + 1, event.start_mark.column + 1)
            if isinstance(event, yaml.ScalarEvent):
                if event.implicit[0] and (bad := _spoilt_key(text, event.start_mark.index)):
                    fail(file, *_invisible_flaw(bad, text))
                yield _Event("unquoted" if event.implicit[0] else "quoted", mark, event.value, event.anchor, event.tag)
            elif isinstance(event, yaml.MappingStartEvent):
                yield _Event("mapping", mark, "", event.anchor, event.tag)
            elif isinstance(event, yaml.SequenceStartEvent):
                yield _Event("list", mark, "", event.anchor, event.tag)
            elif isinstance(event, yaml.CollectionEndEvent):
                yield _Event("end", mark)
            elif isinstance(event, yaml.AliasEvent):
                yield _Event("alias", mark, event.anchor)
            elif isinstance(event, yaml.DocumentStartEvent):
                documents += 1
                if documents > 1:
                    fail(file, "expected one document, found the start of another", mark)
                if event.version not in (None, (1, 2)):
                    fail(file, f"expected YAML 1.2, found %YAML {'.'.join(map(str, event.version))}", mark)
    except yaml.MarkedYAMLError as error:
        fail(file, *_yaml_flaw(error, text))
    except UnicodeDecodeError:  # libyaml lets some invalid escapes pass, such as !%C0%80
        fail(file, "not YAML: found a tag with an invalid escape", mark)


def _yaml_flaw(error: MarkedYAMLError, text: str) -> tuple[str, Mark]:
    """Return the message and the position of a syntax error."""
    where = error.problem_mark
    mark = Lines(text).mark(where.index)  # libyaml's own line for the end of a text may not exist
    line = text[: where.index].rpartition("\n")[2]
    if not line.strip() and "\t" in line + text[where.index : where.index + 1]:
        return "found a tab; YAML is indented with spaces", mark
    for start in (where.index - len(line), text.rfind("\n", 0, max(0, where.index - len(line) - 1)) + 1):
        if bad := _SPOILS_LINE.match(text, start):  # libyaml often notices the harm only in the next line
            return _invisible_flaw(bad, text)
    return "not YAML: " + ", ".join(part for part in (error.problem, error.context) if part), mark


def _spoilt_key(text: str, start: int) -> re.Match[str] | None:
    """Match a no-break space that has turned the key at ``start`` into a text. A value may contain such spaces."""
    bad = _SPOILT_KEY.match(text, start)
    return bad if bad and not text[text.rfind("\n", 0, start) + 1 : start].rstrip().endswith(":") else None


def _invisible_flaw(bad: re.Match[str], text: str) -> tuple[str, Mark]:
    """Return the message and the position of the invisible character at the end of a match."""
    character = bad[0][-1]
    name = unicodedata.name(character, "next line").lower()
    return f"found the invisible character U+{ord(character):04X} ({name}); replace it by a space", Lines(text).mark(
        bad.end() - 1
    )


# JSON.


def parse_json(text: str, file: str) -> tuple[Plain, Positions | Callable[[], Positions]]:
    """Return the data of a JSON text, and the positions or a function computing them.

    Raises ``DocumentError``, and ``json.JSONDecodeError`` when the syntax is not JSON's: the text may still be YAML.
    """
    builder = _Builder(file, _json_events(text), is_json=True)
    try:
        data: Plain = json.loads(text, object_pairs_hook=_unique, parse_float=_finite, parse_constant=_finite)
        if _is_within_bounds(data, text):
            return data, lambda: builder.build()[1]
    except json.JSONDecodeError:
        raise
    except ValueError:  # a rule is broken; the builder finds out which and where, but relies on the syntax
        with suppress(RecursionError):
            json.loads(text, parse_int=str)
    except RecursionError:
        pass  # the builder stops at its own limit, where the syntax was still right
    return builder.build()


def _unique(pairs: list[tuple[str, Plain]]) -> dict[str, Plain]:
    mapping = dict(pairs)
    if len(mapping) != len(pairs):
        raise ValueError("duplicate key")
    return mapping


def _finite(text: str) -> float:
    number = float(text)
    if not math.isfinite(number):
        raise ValueError("not a finite number")
    return number


def _json_events(text: str) -> Iterator[_Event]:
    """Yield the events of text whose syntax is known to be right."""
    lines = Lines(text)
    kinds: dict[str, _Kind] = {"{": "mapping", "[": "list", "}": "end", "]": "end"}
    for token in _JSON_TOKEN.finditer(text):
        word = token[0]
        mark = lines.mark(token.start())
        if word[0] == '"':
            yield _Event("quoted", mark, json.loads(word) if "\\" in word else word[1:-1])
        else:
            yield _Event(kinds.get(word, "unquoted"), mark, word)


def json_flaw(error: json.JSONDecodeError, text: str) -> tuple[str, Mark]:
    """Return the message and the position of a syntax error."""
    offset = error.pos
    message = (error.msg[:1].lower() + error.msg[1:]).removesuffix(" at")
    after = text[offset + 1 :].lstrip(_JSON_SPACE)
    if text[offset : offset + 1] == "," and after[:1] in ("}", "]"):
        message = f"unexpected ',' before {after[0]!r}"
    line_start = text.rfind("\n", 0, offset) + 1
    for number in _COMMA_NUMBER.finditer(
        text, max(line_start, offset - _INTEGER_CHARS_MAX), offset + _INTEGER_CHARS_MAX
    ):
        if number.start() < offset < number.end():
            point = without_comma(number[0])
            message = f"expected a decimal point, found a comma; write {point}"
            offset = number.start()
    return f"not JSON: {message}", Lines(text).mark(offset)
