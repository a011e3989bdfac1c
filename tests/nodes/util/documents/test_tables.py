"""Tables as people save them: encodings, separators, title rows, numbers and dates in local spelling."""

import gzip
import tracemalloc
from datetime import UTC, datetime, timedelta, timezone
from pathlib import Path

import pytest

from nodes.util.documents import DocumentError
from nodes.util.documents.tables import (
    Table,
    date_order,
    decimal_mark,
    moment,
    number,
    read_content,
    read_table,
    time_zone,
)

PLAIN = 'Station ID,Name,Power (kW)\nst-1,São João,22\nst-2,"Praça, 2",7.4\n'
ROWS = [["st-1", "São João", "22"], ["st-2", "Praça, 2", "7.4"]]


def table(folder: Path, content: str | bytes, name: str = "t.csv") -> Table:
    path = folder / name
    path.write_bytes(content if isinstance(content, bytes) else content.encode())
    return read_table(path)


def refusal(folder: Path, content: str | bytes) -> str:
    with pytest.raises(DocumentError) as caught:
        list(table(folder, content).rows())
    return str(caught.value).replace(f"{folder}/", "")


@pytest.mark.parametrize(
    "content",
    [
        PLAIN.encode(),
        b"\xef\xbb\xbf" + PLAIN.encode(),
        PLAIN.encode("utf-16"),
        PLAIN.encode("utf-16-le"),
        gzip.compress(PLAIN.encode(), mtime=0),
        PLAIN.replace("\n", "\r\n").encode(),
        PLAIN.replace("\n", "\r").encode(),
        PLAIN.replace("\n", "\n,,\n\n").encode(),
        PLAIN.replace("\n", ",,\n").encode(),
        PLAIN.replace(",", ", ").replace("ça,  2", "ça, 2").encode(),
        ("Chargers, all\n\n" + PLAIN).encode(),
        ("Chargers,,\nas of,2026-03-02,\n" + PLAIN).encode(),
        (PLAIN + PLAIN).encode()[: -len(PLAIN.encode()) + 27],
    ],
)
def test_a_table_is_read_however_it_was_saved(tmp_path: Path, content: bytes) -> None:
    read = table(tmp_path, content)
    assert [name for name in read.header if name] == ["Station ID", "Name", "Power (kW)"]
    assert [row.cells[:3] for row in read.rows()] == ROWS


@pytest.mark.parametrize("separator", [";", "\t", "|"])
def test_separators_are_recognised(tmp_path: Path, separator: str) -> None:
    """Also beside decimal commas, which split most rows into the same number of cells, too."""
    text = (
        separator.join(["id", "lat", "lon", "note"]) + "\n" + separator.join(["a-1", "-12,97", "-38,5", "x, y"]) + "\n"
    )
    assert [row.cells for row in table(tmp_path, text).rows()] == [["a-1", "-12,97", "-38,5", "x, y"]]
    assert table(tmp_path, f"sep={separator}\n{text}").header == ["id", "lat", "lon", "note"]


def test_rows_have_the_line_where_they_begin(tmp_path: Path) -> None:
    text = 'title\nid,name\n\na,"two\nlines"\nb,c\n'
    assert [row.line for row in table(tmp_path, text).rows()] == [4, 6]


def test_columns_are_found_by_any_of_several_names(tmp_path: Path) -> None:
    read = table(tmp_path, "STATION_id,Énergie (kWh),name,Name\na,1,b,c\n")
    assert (read.find("station", "station id"), read.find("energie kwh"), read.find("power")) == (0, 1, None)
    with pytest.raises(DocumentError, match=r"t\.csv:1:4: Name: two columns have this name"):
        read.find("name")


def test_a_problem_names_line_and_column(tmp_path: Path) -> None:
    read = table(tmp_path, PLAIN)
    assert str(read.problem(3, 2, "too weak")) == f"{tmp_path}/t.csv:3:3: Power (kW): too weak"
    assert str(read.error(1, "price", "no such column")) == f"{tmp_path}/t.csv:1:1: price: no such column"


@pytest.mark.parametrize(
    ("content", "message"),
    [
        ("", "t.csv:1:1: (document): expected a table"),
        ("a-1,22,2026-03-02\na-2,7,2026-03-02\n", "t.csv:1:1: (document): expected a table: a header"),
        (
            "id,power\na-1,7,4\n",
            "t.csv:2:1: (document): the row has 3 cells, the header 2; a cell with ',' in it needs quotes",
        ),
        ('id,name\na-1,"open\na-2,b\n', "t.csv:2:1: (document): no CSV: unexpected end of data"),
        (b"PK\x03\x04rest", "t.csv:1:1: (document): expected a table as CSV, found an Excel workbook"),
        ("<!DOCTYPE html><p>a,b", "t.csv:1:1: (document): expected a table as CSV, found a page"),
        (b"id,name\na,\x81\n", "t.csv:2:3: (document): expected text in UTF-8 or UTF-16, found the byte 0x81"),
        (
            "id,name\na,Южная\n".encode("cp1251"),
            "t.csv:2:3: (document): expected text in UTF-8 or UTF-16, found the byte 0xde",
        ),
        (
            "id,name\na,Warszawa Główna\n".encode("cp1250"),
            "t.csv:2:13: (document): expected text in UTF-8 or UTF-16, found the byte",
        ),
        (
            "id,name\na,São\n".encode() + b"b,S\xe3o\n",
            "t.csv:3:4: (document): expected text in UTF-8 or UTF-16, found the byte 0xe3",
        ),
        (gzip.compress(PLAIN.encode(), mtime=0)[:-9], "t.csv:1:1: (document): cannot be read: Compressed file ended"),
    ],
)
def test_what_is_no_table_is_refused_with_its_cause(tmp_path: Path, content: str | bytes, message: str) -> None:
    assert refusal(tmp_path, content).startswith(message)


@pytest.mark.parametrize(
    ("text", "decimal", "value"),
    [
        ("22000.0", None, 22_000), ("-12,97111", None, -12.97111), ("8,5", ",", 8.5), ("1.234", None, 1.234),
        ("1.234", ",", 1_234), ("1,234", ".", 1_234), ("1,234.5", None, 1_234.5), ("1.234,5", None, 1_234.5),
        ("1 234,5", ",", 1_234.5), ("1\u00a0234", None, 1_234), ("1,234,567", None, 1_234_567), ("1e3", None, 1_000),
        ("0,234", None, 0.234), (".5", None, 0.5),
    ],
)  # fmt: skip
def test_numbers(text: str, decimal: str | None, value: float) -> None:
    assert number(text, decimal) == value


@pytest.mark.parametrize(
    ("text", "decimal", "message"),
    [
        ("1,234", None, "'1,234' may be 1234 or 1.234"),
        ("8,5", ".", "expected a number, found '8,5'"),
        ("1.5", ",", "expected a number with a decimal comma, found '1.5'"),
        ("22 kW", None, "expected a number"), ("nan", None, "expected"), ("", None, "expected"), ("1_000", None, "expected"),
        ("1,234,567", ",", "expected a number with the decimal mark ','"),
    ],
)  # fmt: skip
def test_other_texts_are_no_numbers(text: str, decimal: str | None, message: str) -> None:
    with pytest.raises(ValueError, match=r"expected|may be") as caught:
        number(text, decimal)
    assert str(caught.value).startswith(message)


def test_a_column_shows_its_decimal_mark(tmp_path: Path) -> None:
    assert [
        decimal_mark(texts) for texts in (["1,234", "8,5"], ["1,234", "1,234.5"], ["1.234.567"], ["7", "1.234"])
    ] == [",", ".", ",", None]
    assert table(tmp_path, "id;power;lat\na;22.000;-12,9\n").decimal_mark(1) == ","
    assert table(tmp_path, "id;power;lat;plugs\na;12.752;-12.9;1,2\n").decimal_mark(1) is None
    assert table(tmp_path, 'id,power,plugs\na,12.752,"1,2"\n').decimal_mark(1) is None


LISBON = time_zone("Europe/Lisbon")


@pytest.mark.parametrize(
    ("text", "time"),
    [
        ("2026-03-02T08:00:00Z", datetime(2026, 3, 2, 8, tzinfo=UTC)),
        ("2026-03-02 8:00 UTC", datetime(2026, 3, 2, 8, tzinfo=UTC)),
        ("2026/03/02 08:00", datetime(2026, 3, 2, 8, tzinfo=LISBON)),
        ("3/14/2026\u00a08:05\u202fPM", datetime(2026, 3, 14, 20, 5, tzinfo=LISBON)),
        ("46083.333333", datetime(2026, 3, 2, 8, tzinfo=LISBON)),
        ("46083 08:00:00", datetime(2026, 3, 2, 8, tzinfo=LISBON)),
        ("1772438400", datetime(2026, 3, 2, 8, tzinfo=UTC)),
        ("1772438400000", datetime(2026, 3, 2, 8, tzinfo=UTC)),
        ("Mon, 02 Mar 2026 11:00:00 GMT", datetime(2026, 3, 2, 11, tzinfo=UTC)),
        ("Mon, 02 Mar 2026 11:00:00 -0300", datetime(2026, 3, 2, 14, tzinfo=UTC)),
        ("3/14/2026 8:05 PM", datetime(2026, 3, 14, 20, 5, tzinfo=LISBON)),
        ("3/14/26 12:05:09 am", datetime(2026, 3, 14, 0, 5, 9, tzinfo=LISBON)),
        ("14.3.2026 20:05", datetime(2026, 3, 14, 20, 5, tzinfo=LISBON)),
        ("2.3.2026, 20:05", datetime(2026, 3, 2, 20, 5, tzinfo=LISBON)),
        ("Mar 2, 2026 8:00 PM", datetime(2026, 3, 2, 20, tzinfo=LISBON)),
        ("02-Mar-2026 20:00:00", datetime(2026, 3, 2, 20, tzinfo=LISBON)),
        ("2026/03/02 8:00:00+00", datetime(2026, 3, 2, 8, tzinfo=UTC)),
        ("Mon Mar 02 2026 08:00:00 GMT-0300 (BRT)", datetime(2026, 3, 2, 11, tzinfo=UTC)),
        ("3/14/2026 20:05 PDT", datetime(2026, 3, 14, 20, 5, tzinfo=timezone(timedelta(hours=-7)))),
    ],
)
def test_times(text: str, time: datetime) -> None:
    assert moment(text, LISBON) == time


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("3/2/2026 8:00", "'3/2/2026 8:00' may begin with the day or the month"),
        ("26/03/02 8:00", "expected a year of four digits"),
        ("31.2.2026 8:00", "expected a time, found '31.2.2026 8:00'"),
        ("13:00 PM", "expected a time such as"), ("3/14/2026 13:00 PM", "expected an hour"), ("8.5", "expected a time such as"),
        ("2 Foo 2026 8:00", "expected the name of a month"), ("2026-03-02 8:00 XYZ", "expected a time zone such as"),
    ],
)  # fmt: skip
def test_other_texts_are_no_times(text: str, message: str) -> None:
    with pytest.raises(ValueError, match=r"expected|may begin") as caught:
        moment(text, LISBON)
    assert str(caught.value).startswith(message)
    with pytest.raises(ValueError, match="expected a time zone, found '2026-03-02 08:00'"):
        moment("2026-03-02 08:00")


def test_a_column_shows_whether_day_or_month_is_first() -> None:
    assert date_order(["3/2/2026 8:00", "3/14/2026 9:00"]) == "mdy"
    assert date_order(["3/2/2026", "14/3/2026"]) == "dmy"
    assert date_order(["3/2/2026", "2026-03-14"]) is None
    assert moment("3/2/2026 8:00", UTC, "dmy") == datetime(2026, 2, 3, 8, tzinfo=UTC)


@pytest.mark.parametrize("pack", [bytes, gzip.compress])
def test_reading_takes_memory_by_the_size_of_the_table_and_stops_at_the_limit(tmp_path: Path, pack) -> None:
    path = tmp_path / "t.csv"
    content = b"a,b\n" * 2**19
    path.write_bytes(pack(content))
    tracemalloc.start()
    try:
        assert read_content(str(path)) == content
        _, peak_bytes = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert peak_bytes < 10 * len(content)
    assert read_content(str(path), len(content)) == content
    with pytest.raises(DocumentError, match="expected at most 1 MB"):
        read_content(str(path), len(content) - 1)
