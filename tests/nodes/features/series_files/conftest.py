"""Reads invented files."""

import pytest

from nodes.features.series_files.layouts import LOAD
from nodes.features.series_files.reader import read_series
from nodes.features.series_files.recognition import UncertainFileError
from nodes.features.series_files.series_file import SeriesFile
from nodes.util.documents import parse_document
from tests.nodes.features.series_files.exports import BERLIN


@pytest.fixture
def read(tmp_path):
    def read(text, quantity=LOAD, zone=BERLIN, **members):
        path = tmp_path / "my export.csv"
        path.write_text(text, "utf-8")
        return read_series(SeriesFile(file=str(path), **members), zone, quantity)

    return read


@pytest.fixture
def paste(read):
    def paste(text, quantity, reason, **members):
        """Expect a refusal, and read the file with the lines that it prints."""
        with pytest.raises(UncertainFileError, match=reason) as refusal:
            read(text, quantity, **members)
        lines = str(refusal.value).splitlines()[2:]
        pasted = parse_document("\n".join(lines), "pasted.yaml").data[quantity.key]
        return read_series(SeriesFile(**pasted), BERLIN, quantity)

    return paste


@pytest.fixture
def choose(read):
    def choose(text):
        """Expect a refusal that advises no reading, and read the file with each line that it offers."""
        with pytest.raises(UncertainFileError, match="Choose the reading") as refusal:
            read(text)
        offered = [parse_document(line, "pasted.yaml").data["load"] for line in str(refusal.value).splitlines()[2::2]]
        return [read_series(SeriesFile(**keys), BERLIN, LOAD) for keys in offered]

    return choose
