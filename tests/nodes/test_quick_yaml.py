"""Two readers of YAML: what libyaml reads, ruamel.yaml reads as the same data."""

from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from ruamel.yaml import YAML

from nodes.documents import DocumentError, parse_document, parsing
from nodes.documents.quick_yaml import NotPlainError, plain_events, read_plain_yaml

ROOT = Path(__file__).parents[2]
FILES = sorted([*ROOT.glob("scenarios/*.yaml"), *ROOT.glob("data/*.yaml")])
LINES = """\
# A file as people write them
points:
  - id: centro-01
    name: "Praça 1: Recife"   # the old one
    location: {lat: -8.05, lon: -34.9, address: 'Rua ''A'', 12'}
    terms: {no_show_s: 600, cancel_until_s: 0}
  -
    id: 010
    kinds: [a, "b", 22:00, ~, true,]
    note: >-
      folded
      text

      and more
    text: |
      two
       lines
defaults:
  name: several words
    on two lines
  ? x
  : y
""".splitlines(keepends=True)
PIECES = [
    *("\n", " ", "  ", "\t", "\r", "\x85", "\u2028", "\ufeff", "é"),
    *(":", ": ", "-", "- ", "#", " #", "'", '"', "{", "}", "[", "]", ",", "|", "|+\n", ">\n", "\\", "\\n", "?", "? "),
    *("!", "&a ", "*a", "%", "@", "a", "1", ".", "~", "...", "---", "\n---\n", "\n...\n", "<<: ", "=", "\\u00e9"),
]


def quick(text: str) -> Any:
    """The data as libyaml reads it."""
    return read_plain_yaml(text, lambda word: parsing._plain_value(word, is_json=False), parsing.MAX_VALUES)


def thorough(text: str) -> Any:
    """The data as ruamel.yaml reads it, or the error."""
    try:
        return parsing._Builder("f.yaml", parsing._yaml_events(text, "f.yaml")).build()[0]
    except DocumentError as error:
        return error


def events(text: str) -> list[Any] | None:
    """The events of libyaml, unless it leaves the text to ruamel.yaml."""
    try:
        return [_without_empty_places(*event) for event in plain_events(text)]
    except NotPlainError:
        return None


def thorough_events(text: str) -> list[Any]:
    """The events of ruamel.yaml."""
    return [
        _without_empty_places(kind, *mark, word, anchor)
        for kind, mark, word, anchor, _ in parsing._yaml_events(text, "f.yaml")
    ]


def _without_empty_places(kind: str, line: int, column: int, word: str, anchor: str | None) -> tuple[Any, ...]:
    """The event; without its place if it has no characters: the readers put those before or behind white space."""
    return (
        (kind, word, anchor)
        if kind == "end" or (not word and kind == "unquoted")
        else (kind, line, column, word, anchor)
    )


@pytest.mark.slow
@settings(max_examples=500)
@given(
    first=st.integers(0, len(LINES) - 1),
    count=st.integers(1, len(LINES)),
    edits=st.lists(st.tuples(st.integers(0, 600), st.integers(0, 3), st.sampled_from(["", *PIECES])), max_size=4),
)
def test_both_readers_give_the_same_data(first: int, count: int, edits: list[tuple[int, int, str]]) -> None:
    """Of any text that libyaml reads at all: parts of a file with some mistakes."""
    text = "".join(LINES[first : first + count])
    for place, removed, added in edits:
        at = place % (len(text) + 1)
        text = text[:at] + added + text[at + removed :]
    if "\t" in text and isinstance(thorough(text), DocumentError):
        return  # ruamel.yaml refuses tabs before comments
    if (given := events(text)) is not None:
        assert given == thorough_events(text)
    try:
        data = quick(text)
    except NotPlainError:
        return
    assert repr(data) == repr(thorough(text))


@pytest.mark.parametrize(
    "text",
    [
        "a:\n\tb: 1\n", "a:\n\u2028b: 1", "- |\n \n  \n  text\n", "- >\n#x", "a: |-#\n 1", "[?  'key'\n  :value ]", "a\n...\nb", "\ufeffa: 1",
        "a: &x 1", "a: !!str 1", "%YAML 1.1\n---\na: 1", "a: 1\n---\nb: 1", "a: 1\na: 2", "1: 2", "<<: 2", "a: .inf", "[a]: 1", "", "a: [",
    ],
)  # fmt: skip
def test_what_may_mean_something_else_is_left_to_ruamel_yaml(text: str) -> None:
    """Libyaml follows YAML 1.1, and its errors have other words."""
    with pytest.raises(NotPlainError):
        quick(text)


@pytest.mark.parametrize("path", FILES, ids=lambda path: path.name)
def test_usual_files_are_read_by_libyaml_alone(path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A points file with thousands of points would take many seconds otherwise."""
    text = path.read_text()
    expected = thorough(text)
    monkeypatch.setattr(parsing, "_yaml_events", lambda _text, _file: iter(()))
    assert parse_document(text, path.name).data == expected


def test_text_that_looks_like_an_anchor_has_positions_beside_a_tab() -> None:
    """ruamel.yaml refuses the tab, so that it must not be asked for them."""
    document = parse_document("a: R&D:x\t# y\nb: 1\n", "f.yaml")
    assert document.data == {"a": "R&D:x", "b": 1}
    assert document.locate(("b",))[1] == (2, 4)


def test_positions_are_found_when_they_are_asked_for() -> None:
    """They are needed only for messages."""
    document = parse_document("".join(LINES), "f.yaml")
    assert document.data == YAML(typ="safe", pure=True).load("".join(LINES))
    assert document.locate(("points", 0, "location", "lon"))[1] == (5, 33)
