"""Rows that must not be given to the wrong driver or group, and files that must not be parsed."""

import io
import zipfile

import pytest

from nodes.features.driver_files.plan import KnownDrivers, plan_import
from nodes.features.driver_files.table import parse_drivers
from tests.nodes.running import running_node


def table_of(*lines):
    return parse_drivers("\n".join(lines).encode(), "staff.csv")


def test_a_number_that_several_known_drivers_share_is_refused():
    known = KnownDrivers(["ana", "bia"])
    known.add_contact("ana", "", "7")
    known.add_contact("bia", "", "007")
    table = table_of("name;staff number", "ana;7")
    plan_import(table, known)
    assert [problem.message for problem in table.problems] == ["several drivers have the number 7: ana, bia"]


@pytest.mark.parametrize(
    ("cells", "name"),
    [("Bia Lima;Beatriz;Lima", "Bia Lima"), ("Ana Lima;;Lima", "Ana Lima"), ("Ana;;Lima", "Ana Lima")],
)
def test_a_full_name_is_not_extended_by_its_parts(cells, name):
    (row,) = table_of("name;first name;last name;card", f"{cells};04AA").rows
    assert row.name == name


def test_a_valid_group_name_is_kept():
    (row,) = table_of("name;group", "ana;night--shift").rows
    assert row.group == "night--shift"


async def test_a_workbook_whose_size_cannot_be_checked_is_not_parsed(tmp_path):
    content = io.BytesIO()
    with zipfile.ZipFile(content, "w") as archive:
        archive.writestr("mimetype", "application/vnd.oasis.opendocument.spreadsheet")
    async with running_node(tmp_path) as client:
        reply = await client.post("/v1/driver-imports/preview", data=content.getvalue())
    assert reply.body["problems"] == [{"line": 1, "message": "save the workbook as .xlsx or as CSV"}]
