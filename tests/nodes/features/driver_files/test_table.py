"""Tables of drivers as people save them."""

import zipfile

import openpyxl
import pytest

from nodes.features.driver_files.table import DriverRow, read_drivers
from nodes.util.documents import DocumentError


@pytest.mark.parametrize(
    "content",
    [
        "name,email,card,group\nInês,ines@works.example,0012E100,staff\n".encode(),
        "Motoristas;;;\r\n\r\nCartão;Nome;E-mail;Grupo\r\n 0012e100 ;Inês;ines@works.example;Staff\r\n".encode(
            "utf-8-sig"
        ),
        "Name\tEmail\tCard\tGroup\tRoom\nIne\u0302s\tines@works.example\t0012E100\tstaff\t12\n".encode("utf-16"),
    ],
)
def test_separators_encodings_and_titles_change_nothing(tmp_path, content):
    (tmp_path / "staff.csv").write_bytes(content)
    drivers = read_drivers(tmp_path / "staff.csv")
    (row,) = drivers.rows
    assert (row, drivers.problems) == (DriverRow(row.line, "Inês", "ines@works.example", "0012E100", "staff"), [])


def test_a_workbook_is_read(tmp_path):
    book = openpyxl.Workbook()
    book.active.append(["name", "card"])
    book.active.append(["ana", "0012E100"])
    book.save(tmp_path / "staff.xlsx")
    assert read_drivers(tmp_path / "staff.xlsx").rows == [DriverRow(2, "ana", "", "0012E100", "")]


def test_a_spreadsheet_of_libreoffice_is_read(tmp_path):
    cell = '<table:table-cell office:value-type="string"><text:p>{}</text:p></table:table-cell>'
    lines = ["".join(map(cell.format, row)) for row in [["name", "card"], ["ana", "0012E100"]]]
    rows = "".join(f"<table:table-row>{line}</table:table-row>" for line in lines)
    sheet = f'<office:spreadsheet><table:table table:name="Staff">{rows}</table:table></office:spreadsheet>'
    with zipfile.ZipFile(tmp_path / "staff.ods", "w") as archive:
        archive.writestr("mimetype", "application/vnd.oasis.opendocument.spreadsheet")
        archive.writestr("META-INF/manifest.xml", "<manifest:manifest/>")
        archive.writestr("content.xml", f"<office:document-content>{sheet}</office:document-content>")
    assert read_drivers(tmp_path / "staff.ods").rows == [DriverRow(2, "ana", "", "0012E100", "")]


def test_all_wrong_cells_are_found(tmp_path):
    rows = ["name;email;card;group", ";a@b.c;;", "a;a@b;1,2E+101;a, b", "b;;A1, B2;", "c;;;;more", "d;;1.2E+101;"]
    (tmp_path / "staff.csv").write_text("\n".join(rows))
    problems = sorted(read_drivers(tmp_path / "staff.csv").problems)
    places = [(2, 1), (3, 2), (3, 3), (3, 4), (4, 3), (5, 1), (6, 3)]
    assert [(problem.line, problem.column) for problem in problems] == places


@pytest.mark.parametrize("header", ["who,card", "name,room"])
def test_a_table_without_the_columns_is_refused(tmp_path, header):
    (tmp_path / "staff.csv").write_text(f"{header}\nana,A1\n")
    with pytest.raises(DocumentError, match="expected a column 'name'"):
        read_drivers(tmp_path / "staff.csv")
