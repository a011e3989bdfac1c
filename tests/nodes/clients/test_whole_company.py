"""No operator's command skips one of the company's nodes in silence. The commands come from the command tree."""

import json
import os
import signal
from contextlib import contextmanager
from urllib.parse import parse_qs, urlsplit

import pytest
import typer

from nodes.clients.http_client import HttpClient
from nodes.requests.principal import Role
from sim.cli import app
from sim.worlds.process import free_port
from tests.nodes.auth.ring import Ring
from tests.nodes.clients.processes import NodeProcess, write_points
from tests.support.cli_runner import CliRunner
from tests.support.waiting import wait_until

pytestmark = pytest.mark.system

NODES = "hill", "port", "vale"
VICTIM = "vale"
VALUES = {"tag": "04A1", "name": "ines", "partner": "other", "station": "CP1", "device": "hill.d1", "file": "bills.csv"}
"""Values for required parameters, by name. Other parameters get a word."""
OPTIONS = {("card", "set"): ["--driver=ines"], ("driver", "erase"): ["--yes"], ("driver", "contact"): ["--mute=full"]}


class Company:
    """Three nodes with one key file. The commands go to the first node."""

    def __init__(self, folder):
        self.folder = folder
        self.ring = Ring(folder / "keys.json")
        ports = {node_id: free_port() for node_id in NODES}
        self.nodes = {}
        for node_id, port in ports.items():
            peers = [f"--peer={peer}=http://127.0.0.1:{ports[peer]}" for peer in NODES if peer != node_id]
            points = write_points(folder / f"{node_id}.json", node_id)
            keys = folder / f"{node_id}.keys.json"
            keys.write_bytes(self.ring.path.read_bytes())
            self.nodes[node_id] = NodeProcess(
                folder, node_id, port, f"--auth-keys={keys}", f"--points={points}", *peers
            )
        self.sign_in("me")

    def sign_in(self, name):
        (self.folder / "token").write_text(self.ring.token(Role.OPERATOR, name))

    def run(self, *words, at="hill"):
        options = [f"--node={self.nodes[at].url}", f"--token-file={self.folder / 'token'}", "--deadline=6"]
        return CliRunner().invoke(app, [*words, *options], env={"COLUMNS": "200"})

    def states(self):
        return self.run("client", "nodes", "--json").stdout

    def start(self, *node_ids):
        for node_id in node_ids:
            self.nodes[node_id].start()
        wait_until(lambda: self.states().count('"state":"ALIVE"') == len(NODES))

    @contextmanager
    def without_victim(self, how):
        victim = self.nodes[VICTIM]
        keys = self.folder / f"{VICTIM}.keys.json"
        if how == "refusing":
            victim.kill()
            self.ring.revoked = [{"role": "operator", "sub": "me"}]
            self.ring.write()
            keys.write_bytes(self.ring.path.read_bytes())
            self.start(VICTIM)
        else:
            os.kill(victim.pid, {"killed": signal.SIGKILL, "shut down": signal.SIGTERM, "frozen": signal.SIGSTOP}[how])
            if how != "frozen":
                wait_until(lambda: any(f'"state":"{state}"' in self.states() for state in ("DEAD", "LEFT")), 300)
        try:
            yield
        finally:
            victim.kill()
            self.ring.revoked = []
            self.ring.write()
            keys.write_bytes(self.ring.path.read_bytes())
            self.start(VICTIM)


@pytest.fixture(scope="module")
def company(tmp_path_factory):
    company = Company(tmp_path_factory.mktemp("company"))
    try:
        company.start(*NODES)
        yield company
    finally:
        for node in company.nodes.values():
            node.kill()


def commands():
    """Yield the words of every command of the groups that talk to nodes, except the drivers' own."""
    root = typer.main.get_command(app)
    for group_name in root.list_commands(None):
        for name, command in getattr(root.get_command(None, group_name), "commands", {}).items():
            if group_name != "client" and any("--deadline" in parameter.opts for parameter in command.params):
                words = [group_name, name, *OPTIONS.get((group_name, name), ())]
                for parameter in command.params:
                    is_option = parameter.param_type_name == "option"
                    if parameter.required or (not is_option and parameter.name in ("partner", "name")):
                        words += [*parameter.opts[:is_option], VALUES.get(parameter.name, "1")]
                yield words


@pytest.fixture(scope="module")
def of_several_nodes(company):
    """The commands that address several nodes in a healthy network, or get a response that can name missing nodes."""
    ask = HttpClient.ask
    addressed = set()

    async def noting(self, method, path, **more):
        addressed.update(parse_qs(urlsplit(path).query).get("node", ()), [(more.get("query") or {}).get("node")])
        reply = await ask(self, method, path, **more)
        is_only_a_look_at_names = "like" in (more.get("query") or {})
        if {"missing", "pending"} & set(reply.data or ()) and not is_only_a_look_at_names:
            addressed.add(VICTIM)
        return reply

    found = []
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(HttpClient, "ask", noting)
        patch.chdir(company.folder)
        for words in commands():
            addressed.clear()
            company.run(*words)
            if VICTIM in addressed:
                found.append(words)
    assert {"card set", "partner end", "statement show", "bills list"} <= {" ".join(words[:2]) for words in found}
    return found


@pytest.mark.parametrize(
    "how",
    ["shut down", "refusing", *(pytest.param(how, marks=pytest.mark.nightly) for how in ("killed", "frozen"))],
)
def test_every_command_names_the_missing_node(company, of_several_nodes, how, monkeypatch):
    monkeypatch.chdir(company.folder)
    with company.without_victim(how):
        said = {" ".join(words): company.run(*words).output for words in of_several_nodes}
    assert {words: output for words, output in said.items() if VICTIM not in output} == {}


def test_an_edit_is_made_everywhere_or_fails_and_a_block_arrives_by_itself(company):
    def card_at_victim():
        cards = company.run("card", "list", "--json", at=VICTIM).stdout.splitlines()
        return [json.loads(card) for card in cards if "04B2" in card]

    assert company.run("card", "set", "04B2", "--driver=rui", "--expires=2040-01-01T00:00Z").exit_code == 0
    with company.without_victim("shut down"):
        unread = company.run("card", "set", "04C3", "--driver=rui")
        assert (unread.exit_code, "--if-new" in unread.output) == (6, True)
        assert "04C3" not in company.run("card", "list").output
        added = company.run("card", "set", "04C3", "--driver=rui", "--if-new")
        assert (added.exit_code, "done at hill, port" in added.output, "repeat" in added.output) == (6, True, True)
        blocked = company.run("card", "set", "04B2", "--status=blocked")
        assert (blocked.exit_code, f"{VICTIM} is shut down; the change will arrive" in blocked.output) == (0, True)
    assert {(card["status"], card["expires_ms"]) for card in card_at_victim()} == {("BLOCKED", 2_208_988_800_000)}
    assert company.run("card", "set", "04C3", "--driver=rui", "--if-new").exit_code == 0


def test_another_spelling_makes_no_second_driver_unless_it_is_meant(company):
    assert company.run("card", "set", "04D1", "--driver=Zoé").exit_code == 0
    for words in (["card", "set", "04D2", "--driver=ZOE"], ["group", "set", "hill.staff", "rui", "ZOE"]):
        assert company.run(*words).exit_code == 2
    assert "04D3: Zoé," in company.run("card", "set", "04D3", "--driver=Zoé ").output
    assert company.run("card", "set", "04D2", "--driver=ZOE", "--new").exit_code == 0
    assert '"ZOE"' in company.run("driver", "block", " Zoé").output


def test_nobody_is_erased_in_place_of_a_spelling_that_a_missing_node_may_have(company):
    assert company.run("card", "set", "04E1", "--driver=Noe\N{COMBINING ACUTE ACCENT}").exit_code == 0
    with company.without_victim("shut down"):
        assert company.run("driver", "erase", "Noé ", "--yes").exit_code == 6
    assert json.loads(company.run("driver", "export", "Noé ").stdout)["nodes"]["hill"]["card"][0]["id"] == "04E1"
    assert company.run("driver", "erase", "Noé ", "--yes").exit_code == 0
    assert "not-asked" not in company.run("driver", "erasure", "Noé ", "--json").stdout
