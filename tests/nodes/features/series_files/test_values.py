"""Which values of a table are added, kept or reordered, and what the user is asked about them."""

import pytest

from nodes.features.series_files.layouts import LOAD
from nodes.features.series_files.reader import Reader
from nodes.features.series_files.recognition import UncertainFileError
from nodes.features.series_files.series_file import SeriesFile
from nodes.util.documents import DocumentError
from tests.nodes.features.series_files.exports import BERLIN, QUARTERS, quarters, spans_of, values_of

TWO_RATES = quarters("time;Import T1 kWh;Import T2 kWh", "{a};{v};1")


def has_note(series, words):
    return any(words in note for note in series.notes)


def test_no_column_is_added_to_itself(read):
    with pytest.raises(DocumentError, match="plus: expected other columns"):
        read(TWO_RATES, column=2, plus=[2])


@pytest.mark.parametrize(("plus", "is_noted"), [(None, True), ([], False)])
def test_a_chosen_rate_is_read_alone_with_a_note_unless_plus_is_set(read, plus, is_noted):
    series = read(TWO_RATES, column=2, plus=plus)
    assert spans_of(series) == QUARTERS
    assert has_note(series, "only one column is read") is is_noted


def test_the_advice_has_no_quotes_around_plain_names(read):
    with pytest.raises(UncertainFileError, match=r"plus: \[import_t2_kwh\]"):
        read(quarters("time;import_t1_kwh;import_t2_kwh", "{a};{v};1"))


def test_no_column_is_added_to_that_of_a_known_download(read):
    assert spans_of(read(quarters("interval_start;consumption;consumption peak", "{a};{v};1"))) == QUARTERS


@pytest.mark.parametrize(("signed", "is_noted"), [(None, True), (True, False)])
def test_values_below_zero_get_a_note_unless_signed_is_set(tmp_path, signed, is_noted):
    path = tmp_path / "load.csv"
    path.write_text(quarters("time;kW", "{a};{v}", (2, -3, 2)))
    series = Reader(BERLIN, LOAD, has_site=False).read(SeriesFile(file=str(path), signed=signed))
    assert has_note(series, "values down to -3") is is_noted


def test_large_whole_numbers_without_a_unit_are_offered_as_watt_hours(paste):
    text = quarters("time;energy", "{a};{v}000")
    assert spans_of(paste(text, LOAD, "power or energy")) == QUARTERS


def test_a_constant_load_beside_a_varying_column_is_no_running_total(read):
    text = quarters("time;Import kWh;Export kWh", "{a};5;{v}")
    assert values_of(read(text)) == [20_000] * 4


def test_an_empty_repetition_of_a_time_keeps_the_value(read):
    assert spans_of(read(quarters("time;kWh", "{a};{v}") + "\n01.06.2026 00:45;")) == QUARTERS
    assert spans_of(read(quarters("end;kWh", "{b};{v}") + "\n01.06.2026 01:00;")) == QUARTERS


def test_an_empty_value_ends_the_value_before_it(read):
    series = read("time;kW\n01.06.2026 00:00;2\n01.06.2026 03:00;\n01.06.2026 08:00;4")
    first = series.entries[0]
    assert first.until_s - first.from_s == 3 * 3_600


def test_the_end_after_the_repeated_hour_of_autumn_stays_last(read):
    clocks = ["01:30", "02:00", "02:30", "02:00", "02:30", "03:00"]
    rows = [f"25.10.2026 {clock};{power_kw}" for power_kw, clock in enumerate(clocks)]
    assert values_of(read("\n".join(["end;kW", *rows]))) == [0, 1_000, 2_000, 3_000, 4_000, 5_000]


def test_repeated_times_with_an_offset_are_not_reordered_in_autumn(read):
    rows = ["2026-10-25T02:15Z;1"] * 2 + ["2026-10-25T02:30Z;2"] * 2
    assert values_of(read("\n".join(["end;kW", *rows]))) == [1_000, 2_000]


def test_a_typical_week_of_daily_energy_is_refused(read):
    with pytest.raises(DocumentError, match="they hide the peaks"):
        read("time;kWh\nMo-Fr 00:00;50\nSa-Su 00:00;20")


def test_a_unit_of_energy_beside_a_word_for_gas_is_a_question(read):
    with pytest.raises(UncertainFileError, match="unknown word"):
        read(quarters("time;kWh;Unit", "{a};{v};m3"))


def test_the_choice_of_rows_ends_if_a_label_is_the_beginning_of_another(read):
    with pytest.raises(UncertainFileError, match="each time has several rows"):
        read(quarters("time;meter;kWh", "{a};Hall;{v}\n{a};Hall East;9"))
