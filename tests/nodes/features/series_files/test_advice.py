"""A line is advised only if the file settles the reading. Otherwise the user chooses."""

import pytest

from nodes.features.series_files import reader
from nodes.features.series_files.layouts import LOAD, PRICE, SOLAR
from nodes.features.series_files.recognition import UncertainFileError
from nodes.util.documents import DocumentError
from tests.nodes.features.series_files.exports import export, total_and_peak_hour

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("header", "row", "quantity", "is_advised"),
    [
        ("time,usage", "{at},{n}", LOAD, True),
        ("time,usage", "{at},{n}00", LOAD, False),
        ("time,usage", "{at},{n}000", LOAD, False),
        ("time,oil usage,hall (kWh)", "{at},{n},{n}", LOAD, False),
        ("time,usage kWh,peak usage kWh", "{at},{n},{n}", LOAD, False),
        ("time,production", "{at},{n}", SOLAR, False),
        ("time,pac", "{at},{n}", SOLAR, True),
        ("time,pac", "{at},{n}00", SOLAR, False),
        ("time,pac", "{at},{n}000", SOLAR, True),
        ("time,energy", "{at},{n}000.5", SOLAR, False),
        ("time,entity,state", "{at},sensor.roof_power,{n}000", SOLAR, True),
        ("time,power (kW gemittelt)", "{at},{n}000000", LOAD, False),
        ("time,power (MW gemittelt)", "{at},{n}000", LOAD, True),
        ("time,local time,kW", "{at}Z,{at},{n}", LOAD, False),
        ("time,local time,kW", "{at}+02:00,{at},{n}", LOAD, True),
    ],
)
def test_a_guess_is_no_advice(read, header, row, quantity, is_advised):
    with pytest.raises(UncertainFileError, match="Check the total" if is_advised else "Choose the reading"):
        read(export(header, row), quantity)


def test_many_columns_leave_room_for_another_unit(choose, monkeypatch):
    monkeypatch.setattr(reader, "_TRIALS_MAX", 2)
    offered = choose(export("time,north,south,east,west", "{at},{n},{n},{n},{n}"))
    readings = [(series.file.column, series.file.unit) for series in offered]
    assert readings == [("north", "kWh"), ("south", "kWh"), ("north", "kW")]


def test_a_word_among_the_numbers_is_advised_as_a_missing_value(paste, read):
    text = export("time,kWh", "{at},{n}").replace("03:00:00,1", "03:00:00,offline")
    assert total_and_peak_hour(paste(text, LOAD, "'offline' seems to stand")) == (53, 13)
    with pytest.raises(DocumentError, match="expected a number"):
        read(text.replace("kWh", "EUR/kWh"), PRICE)


@pytest.mark.parametrize("cells", ["aaaaa", "1abcd"])
def test_a_column_of_words_has_no_missing_values(read, cells):
    rows = (f"2026-06-15 0{hour}:00,{cell}" for hour, cell in enumerate(cells))
    with pytest.raises(DocumentError, match="expected a number"):
        read("\n".join(["time,kWh", *rows]))


def test_a_harmless_duplicate_gets_a_line(paste):
    text = export("time,kWh", "{at},{n}") + "\n2026-06-15 03:00:00,1.25"
    assert total_and_peak_hour(paste(text, LOAD, "beside line 49, line 5 has another value")) == (55.25, 13)


@pytest.mark.parametrize(
    ("name", "quantity", "more"),
    [
        ("kWh", LOAD, "\n2026-06-15 03:00:00,3"),
        ("kWh", LOAD, "\n2026-06-16 13:00:00,5.25"),
        ("kWh", LOAD, export("", "{at},{n}").replace(",1", ",1.0001")),
        ("EUR/kWh", PRICE, "\n2026-06-15 03:00:00,1.25"),
    ],
    ids=["another total", "another peak", "a second meter", "a price"],
)
def test_a_duplicate_that_matters_gets_no_line(read, name, quantity, more):
    with pytest.raises(DocumentError, match=r"first or last$"):
        read(export(f"time,{name}", "{at},{n}") + more, quantity)


@pytest.mark.parametrize("ends", [("04:00", "05:00"), ("05:00", "04:00")])
def test_a_duplicate_that_cannot_be_read_gets_no_line(read, ends):
    rows = [f"2026-06-15 03:00,2026-06-15 {end},{end[1]}" for end in ends]
    with pytest.raises(DocumentError, match=r"first or last$"):
        read("\n".join(["start,end,kW", *rows, "2026-06-15 04:00,2026-06-15 05:00,1"]))
