"""``recarga driver import`` and ``contact``, run against real nodes."""

import pytest

from tests.nodes.clients.command_runner import CommandRunner
from tests.nodes.clients.processes import get
from tests.nodes.web.network import ask

pytestmark = [pytest.mark.system, pytest.mark.long]


@pytest.fixture
def driver(nodes):
    return CommandRunner(nodes[:1], "driver")


@pytest.fixture
def table(tmp_path):
    def write(*rows):
        (tmp_path / "staff.csv").write_text("\n".join(("name,email,card,group", *rows)), encoding="utf-8")
        return str(tmp_path / "staff.csv")

    return write


def cards(node):
    return {card["id_tag"]: (card["driver_id"], card["status"]) for card in get(node, "/v1/cards")["items"]}


def test_an_import_only_adds_at_all_nodes_and_can_be_repeated(nodes, driver, table):
    ask(f"{nodes[1].url}/v1/cards/LOST", "PUT", {"driver_id": "eva", "status": "BLOCKED"})
    ask(f"{nodes[1].url}/v1/groups/staff", "PUT", {"drivers": ["old"]})
    file = table("eva,eva@works.example,0012E100,staff", "eva,,LOST,night", "a/b,ab@works.example,,staff")
    assert "server1 would get new addresses: 2, cards: 2" in driver.run("import", file, "--dry-run", "--invite").stdout
    assert "0012E100" not in cards(nodes[0])
    assert [line["cards"] for line in driver.lines("import", file)] == [2, 1]
    assert cards(nodes[1]).items() >= {"0012E100": ("eva", "ACCEPTED"), "LOST": ("eva", "BLOCKED")}.items()
    assert cards(nodes[0])["LOST"] == ("eva", "BLOCKED")
    assert [get(node, "/v1/groups/staff")["drivers"] for node in nodes] == [["a/b", "eva"], ["a/b", "eva", "old"]]
    assert [line["email"] for line in driver.lines("contact", "a/b")] == ["ab@works.example"] * 2
    driver.run("block", "eva")
    *counts, invitation = driver.lines("import", file, "--invite")
    assert {line[what] for line in counts for what in ("addresses", "cards", "memberships")} == {0}
    assert invitation["driver_id"] == "a/b" and "#/invite/" in invitation["url"]


def test_all_conflicts_are_reported_with_their_rows_and_nothing_is_written(nodes, driver, table):
    ask(f"{nodes[1].url}/v1/cards/IDA1", "PUT", {"driver_id": "ida"})
    driver.run("contact", "ida", "--email", "ida@works.example")
    rows = ["ivo,ivo@works.example,IVO1,", "ivo,ivo@home.example,ida1,", "rui,,IVO1,", "Ída,,,", "ida,i@home.example,,"]
    errors = driver.run("import", table(*rows), code=2).stderr
    for place in ("3:2: email", "3:3: card: IDA1 is the card of ida", "4:3: card", "5:1: name", "6:2: email"):
        assert errors.count(f"staff.csv:{place}") == 1
    assert "IVO1" not in cards(nodes[0]) and get(nodes[0], "/v1/contacts/ivo")["email"] == ""
    driver.run("import", table("Ída,,IDA2,"), "--new")


def test_a_contact_is_changed_at_all_nodes(driver):
    driver.run("contact", "zoe", "--email", "zoe@works.example", "--mail-language", "pt", "--mute", "full,booked")
    assert "server2: zoe@works.example; pt; muted: booked, full" in driver.run("contact", "zoe").stdout
    assert [line["muted"] for line in driver.lines("contact", "zoe", "--mute", "")] == [[], []]
    assert "expected one address" in driver.run("contact", "zoe", "--email", "zoe", code=2).stderr


def test_nothing_is_imported_while_a_node_is_down(nodes, driver, table):
    nodes[1].kill()
    driver.run("import", table("leo,,LEO1,"), "--deadline", "1", code=6)
    assert "LEO1" not in cards(nodes[0])
    nodes[1].start()


def test_namesakes_stay_apart_when_one_of_them_is_imported_again(nodes, driver, tmp_path):
    file = tmp_path / "staff.csv"
    file.write_text("Employee ID;Name;Badge\n1041;Timo Brandt;T1\n1187;Timo Brandt;T2\n")
    assert "Timo Brandt (1187)" in driver.run("import", str(file)).stderr
    file.write_text("Employee ID;Name;Badge\n1187;Timo Brandt;T3\n")
    driver.run("import", str(file))
    holders = [cards(nodes[1])[card][0] for card in ("T1", "T2", "T3")]
    assert holders == ["Timo Brandt (1041)", "Timo Brandt (1187)", "Timo Brandt (1187)"]
    assert "staff number: 1041" in driver.run("contact", "Timo Brandt (1041)").stdout


def test_a_table_with_combining_accents_can_be_imported_again(nodes, driver, table):
    file = table("Noe\N{COMBINING ACUTE ACCENT},,NOE1,")
    driver.run("import", file)
    assert [line["cards"] for line in driver.lines("import", file)] == [0, 0]
    assert cards(nodes[1])["NOE1"] == ("Noé", "ACCEPTED")
