"""A user's file is Unicode, or every reader refuses the file with the same advice."""

import re
import subprocess
import tracemalloc
from pathlib import Path

import pytest

from nodes.features.series_files.formats import rows_in_format
from nodes.features.series_files.series_file import SeriesFile
from nodes.util.documents import DocumentError, parse_document
from nodes.util.documents.table_json import parse_json
from nodes.util.documents.tables import parse_table, read_table
from nodes.util.documents.text import open_text


def parse_series(content: bytes, name: str) -> object:
    return rows_in_format(content, SeriesFile(file=name), 10)


@pytest.mark.parametrize(
    ("parse", "text"),
    [
        (parse_document, "id: a\nname: Praça\n"),
        (parse_json, '{"id": "a",\n"name": "Praça"}'),
        (parse_table, "id;name\na;Praça\n"),
        (parse_series, "100,NEM12\n200,Praça\n"),
    ],
)
def test_every_reader_refuses_a_code_page_with_line_and_advice(parse, text):
    with pytest.raises(DocumentError, match=r'^file:2:\d+: .* the byte 0xe7; .*"CSV UTF-8".* iconv -f WINDOWS-1252'):
        parse(text.encode("cp1252"), "file")


def test_the_advised_command_makes_a_table_readable(tmp_path: Path):
    (tmp_path / "FILE").write_text("id;name\na;Praça €\n", "cp1252")
    with pytest.raises(DocumentError) as refusal:
        read_table(tmp_path / "FILE")
    (command,) = re.findall("iconv .*", str(refusal.value))
    subprocess.run(["sh", "-c", command], cwd=tmp_path, check=True)
    assert [row.cells for row in read_table(tmp_path / "NEW_FILE").rows()] == [["a", "Praça €"]]


@pytest.mark.parametrize("lines", [1, 300_000])
@pytest.mark.parametrize("line_end", ["\n", "\r\n", "\r"])
@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-be"])
def test_an_invalid_byte_is_located_in_any_chunk(encoding, line_end, lines):
    content = (f"São €{line_end}" * lines + "Sé").encode(encoding) + b"\xdc"
    with pytest.raises(DocumentError, match=f"^file:{lines + 1}:3: .* the byte 0xdc;"):
        open_text(content, "file")


def test_a_large_table_is_never_decoded_at_once():
    content = b"id,name\n" + f"a,{'São € ' * 20}\n".encode() * 200_000
    tracemalloc.start()
    try:
        parse_table(content, "file")
        _, peak_bytes = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert peak_bytes < len(content) / 2
