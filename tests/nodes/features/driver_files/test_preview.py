"""The preview of an import: who is who, and which rows are refused."""

import io
from unittest.mock import Mock

import openpyxl
import pytest

from nodes.features.drivers import queries
from tests.nodes.features.drivers.companies import companies
from tests.nodes.running import ok, running_node

pytestmark = pytest.mark.slow

HEADER = "Employee ID;Name;E-mail;Card"
TIMO = "1041;Timo Brandt;timo@works.example;04AA0001"
OTHER_TIMO = "1187;Timo Brandt;;04AA0002"


@pytest.fixture
async def client(tmp_path):
    async with running_node(tmp_path) as client:
        yield client


async def preview(client, *rows, content=None):
    reply = await client.post("/v1/driver-imports/preview", data=content or "\n".join(rows).encode())
    assert reply.status == 200, reply.body
    return reply.body


async def driver_ids(client, *rows):
    plan = await preview(client, HEADER, *rows)
    assert plan["problems"] == []
    return [driver["driver_id"] for driver in plan["drivers"]]


async def test_namesakes_become_two_drivers_and_nothing_is_written(client):
    plan = await preview(client, HEADER, TIMO, OTHER_TIMO, "1041;Timo Brandt;;04AA0003")
    assert [(driver["driver_id"], driver["cards"]) for driver in plan["drivers"]] == [
        ("Timo Brandt (1041)", ["04AA0001", "04AA0003"]),
        ("Timo Brandt (1187)", ["04AA0002"]),
    ]
    assert "becomes the driver Timo Brandt (1187)" in plan["notes"][1]
    assert (await ok(client, "GET", "/v1/drivers"))["items"] == []


async def test_a_preview_reads_the_own_drivers_once_however_many_pages_they_fill(client, monkeypatch):
    names = [f"d{number:04}" for number in range(2 * client.node.config.limits.page_size_max + 1)]
    await ok(client, "PUT", "/v1/groups/staff", {"drivers": names})
    known_names = Mock(wraps=queries.known_names)
    monkeypatch.setattr(queries, "known_names", known_names)
    plan = await preview(client, HEADER, f"1;{names[-1]};;", "2;zoe;;")
    assert [driver["is_new"] for driver in plan["drivers"]] == [False, True]
    assert known_names.call_count == 1


async def test_a_preview_knows_the_drivers_of_other_nodes(tmp_path):
    async with companies(tmp_path, ["server1", "server2"]) as net:
        await net.invite("ana", net.operator(at="server2"))
        url = f"{net.nodes['server1'].url}/v1/driver-imports/preview"
        async with net.session.post(url, data=b"name,card\nana,\nzoe,", headers=net.operator().headers) as response:
            plan = await response.json()
    assert [driver["is_new"] for driver in plan["drivers"]] == [False, True]


async def test_a_later_file_finds_a_namesake_by_number_even_with_leading_zeros(client):
    await ok(client, "PATCH", "/v1/contacts/Timo Brandt (1187)", {"staff_number": "001187"})
    assert await driver_ids(client, OTHER_TIMO) == ["Timo Brandt (1187)"]
    assert await driver_ids(client, TIMO) == ["Timo Brandt (1041)"]
    (problem,) = (await preview(client, "name;card", "Timo Brandt;04AA0009"))["problems"]
    assert "this row needs one too" in problem["message"]


async def test_a_namesake_of_a_known_driver_gets_a_driver_of_their_own(client):
    await ok(client, "PATCH", "/v1/contacts/Timo Brandt", {"staff_number": "1041"})
    assert await driver_ids(client, OTHER_TIMO) == ["Timo Brandt (1187)"]
    assert await driver_ids(client, OTHER_TIMO, TIMO) == ["Timo Brandt (1187)", "Timo Brandt"]


async def test_a_known_driver_without_a_number_is_recognised_among_namesakes_by_their_card(client):
    await ok(client, "PUT", "/v1/cards/04AA0002", {"driver_id": "Timo Brandt"})
    assert await driver_ids(client, TIMO, OTHER_TIMO) == ["Timo Brandt (1041)", "Timo Brandt"]


@pytest.mark.parametrize(
    ("rows", "message"),
    [
        (["name;email", "ana;a@works.example", "ana;b@works.example"], "email: line 2 gives ana the address a@"),
        (["staff no;name", "7;ana", "7;rui"], "staff no: line 2 gives 7 to ana"),
        (["staff no;name", "7;ana", ";ana"], "this row needs one too"),
        (["name;card", "ana;A1", "rui;A1"], "A1 is the card of ana"),
        (["name;group", "ana;R&D", "rui;R+D"], "would both be the group r-d"),
    ],
)
async def test_a_row_that_contradicts_an_earlier_row_is_a_problem(client, rows, message):
    (problem,) = (await preview(client, *rows))["problems"]
    assert problem["line"] == 3
    assert message in problem["message"]


@pytest.mark.parametrize(
    "header",
    [
        "Employee ID,First name,Last name,Work email,Badge,Department",
        "Personalnummer,Vorname,Name,E-Mail-Adresse,Ausweis,Abteilung",
        "Matrícula,Nome,Sobrenome,E-mail,Crachá,Grupo",
    ],
)
async def test_the_layouts_of_personnel_departments_are_read_from_a_workbook(client, header):
    book = openpyxl.Workbook()
    book.active.append(header.split(","))
    book.active.append([1203, "Ilka", "Rauch", "ilka@works.example", "04AA0003", "R&D"])
    file = io.BytesIO()
    book.save(file)
    plan = await preview(client, content=file.getvalue())
    assert plan["drivers"] == [
        {
            "driver_id": "Ilka Rauch",
            "staff_number": "1203",
            "email": "ilka@works.example",
            "cards": ["04AA0003"],
            "groups": ["r-d"],
            "is_new": True,
        }
    ]
    (note,) = plan["notes"]
    assert "R&D" in note and "r-d" in note


@pytest.mark.parametrize(
    "content", [b"", b"%PDF-1.7", b"PK\x03\x04xl/workbook.xml", b"PK\x03\x04", b"who,card\nana,A1"]
)
async def test_a_file_without_a_table_of_drivers_is_one_problem(client, content):
    plan = await preview(client, content=content)
    assert (plan["drivers"], len(plan["problems"])) == ([], 1)


async def test_a_file_above_the_limit_is_refused(client):
    assert (await client.post("/v1/driver-imports/preview", data=b"a" * 70_000)).status == 413
