"""Reads the common subset of YAML with libyaml, thirty times as fast as ruamel.yaml."""

import re
from collections.abc import Callable, Iterator
from typing import Any, Literal, TypeAlias

import yaml
from yaml import events

from nodes.documents.problems import Plain

Kind: TypeAlias = Literal["unquoted", "quoted", "alias", "mapping", "list", "end"]
"""The kind of an event."""

_DIFFERENT = re.compile(
    r"[\x85\u2028\u2029\ufeff]"  # other white space
    r"|^[- ?:]*\t"  # a tab before the text of a line; ruamel.yaml refuses some others, which YAML allows
    r"|^\.\.\."  # the end of a document
    r"|['\"]\s*:[^\s]"  # "key":value
    r"|[|>][-+0-9]*(?: *#| *[\r\n]+ *[\r\n#])",  # a block of text that begins with a comment or an empty line
    re.MULTILINE,
)
"""Pattern of text that libyaml reads, or may read, by other rules than ruamel.yaml."""


_ODD_ANCHOR = re.compile(r"[&*][A-Za-z0-9_-]*[^A-Za-z0-9_\s,\[\]{}-]")
"""An anchor or alias that may end elsewhere in YAML 1.1, such as ``*a:``."""


class NotPlainError(Exception):
    """Raised for text that is left to ruamel.yaml, such as text with an anchor or an error."""


def plain_events(text: str) -> Iterator[tuple[Kind, int, int, str, str | None]]:
    """Yield the events of a YAML text, which may have anchors and aliases: kind, line and column (from 1), text, anchor.

    Raises ``NotPlainError`` at the first tag or error, and for a second document.
    """
    if _DIFFERENT.search(text):
        raise NotPlainError
    has_odd_anchors = _ODD_ANCHOR.search(text) is not None
    documents = 0
    try:
        for event in yaml.parse(text, Loader=yaml.CSafeLoader):
            kind = type(event)
            line = event.start_mark.line + 1
            column = event.start_mark.column + 1
            if kind in _VALUES and event.tag is not None:
                raise NotPlainError
            # Only here: what read_plain_yaml reads has no anchors, and must have positions, too.
            if has_odd_anchors and getattr(event, "anchor", None) is not None:
                raise NotPlainError
            if kind is events.ScalarEvent:
                yield "unquoted" if event.implicit[0] else "quoted", line, column, event.value, event.anchor
            elif kind is events.MappingStartEvent:
                yield "mapping", line, column, "", event.anchor
            elif kind is events.SequenceStartEvent:
                yield "list", line, column, "", event.anchor
            elif kind is events.MappingEndEvent or kind is events.SequenceEndEvent:
                yield "end", line, column, "", None
            elif kind is events.AliasEvent:
                yield "alias", line, column, event.anchor, None
            elif kind is events.DocumentStartEvent:
                documents += 1
                if documents > 1 or event.version is not None:
                    raise NotPlainError
    except (yaml.YAMLError, ValueError, AttributeError) as error:  # AttributeError: a PyYAML without libyaml
        raise NotPlainError from error


def read_plain_yaml(text: str, plain_value: Callable[[str], Plain], values_max: int) -> Plain:
    """Return the data of a YAML text of at most ``values_max`` values, the same as ruamel.yaml's.

    ``plain_value`` interprets unquoted text, or raises ``ValueError``. Raises ``NotPlainError`` for anything but a
    single document of mappings, lists and scalars, without anchors, tags and errors.
    """
    if _DIFFERENT.search(text):
        raise NotPlainError
    inside: list[Any] = []
    """The values of the list being read; for a mapping, keys and values by turns."""
    outside: list[list[Any]] = []
    try:
        for number, event in enumerate(yaml.parse(text, Loader=yaml.CSafeLoader)):
            kind = type(event)
            if kind in _VALUES and (event.anchor is not None or event.tag is not None or number > 2 * values_max):
                raise NotPlainError
            if kind is events.ScalarEvent:
                inside.append(plain_value(event.value) if event.implicit[0] else event.value)
            elif kind is events.MappingStartEvent or kind is events.SequenceStartEvent:
                outside.append(inside)
                inside = []
            elif kind is events.MappingEndEvent or kind is events.SequenceEndEvent:
                value = _mapping(inside) if kind is events.MappingEndEvent else inside
                inside = outside.pop()
                inside.append(value)
            elif kind is events.AliasEvent or (kind is events.DocumentStartEvent and event.version is not None):
                raise NotPlainError
    except (yaml.YAMLError, ValueError, AttributeError) as error:  # AttributeError: a PyYAML without libyaml
        raise NotPlainError from error
    if len(inside) != 1:
        raise NotPlainError
    document: Plain = inside[0]
    return document


_VALUES = (events.ScalarEvent, events.MappingStartEvent, events.SequenceStartEvent)


def _mapping(keys_and_values: list[Any]) -> dict[str, Plain]:
    keys = keys_and_values[::2]
    if not all(type(key) is str and key != "<<" for key in keys) or len(set(keys)) != len(keys):
        raise NotPlainError
    return dict(zip(keys, keys_and_values[1::2], strict=True))
