"""``recarga keys`` and ``recarga token``."""

import re
import stat
from pathlib import Path

import orjson
import pytest

from nodes.auth.authenticator import Authenticator
from nodes.auth.key_file import KeyFile
from nodes.auth.keys import read_keys
from nodes.auth.tokens import unverified_claims
from nodes.requests.principal import Role
from nodes.util.clocks import MachineTime
from nodes.util.trusted_clock import TrustedClock
from sim.cli import app
from tests.nodes.commands import run_command
from tests.nodes.manual_clock import ManualClock
from tests.support.cli_runner import CliRunner


def test_keys_are_created_and_added_and_sign_tokens(tmp_path: Path) -> None:
    """Tokens of the first key stay valid after the second has been added."""
    path = tmp_path / "keys.json"
    assert run_command("keys", "new", path).code == 0
    assert stat.S_IMODE(path.stat().st_mode) == 0o600
    first = run_command("token", "--keys", path, "--role", "driver", "--sub", "ana")
    assert run_command("keys", "add", path, "--algorithm", "HS256").code == 0
    second = run_command("token", "--keys", path, "--role", "node", "--sub", "server2", "--expires", "5m")
    assert stat.S_IMODE(path.stat().st_mode) == 0o600
    assert [jwk["alg"] for jwk in orjson.loads(path.read_bytes())["keys"]] == ["HS256", "EdDSA"]
    clock = ManualClock(MachineTime().now_ms())
    made = Authenticator(
        KeyFile(path, clock, (Role.NODE, "server1")),
        TrustedClock(clock),
        node_id="server1",
        cluster="recarga",
        remembered_max=10,
    )
    ana = made.principal(first.stdout.strip())
    node = made.principal(second.stdout.strip())
    assert (ana.role, ana.sub, node.role, node.sub) == (Role.DRIVER, "ana", Role.NODE, "server2")
    assert ana.expires_ms is not None
    assert abs(ana.expires_ms - clock.now_ms() - 12 * 3_600_000) < 120_000


def test_new_does_not_overwrite_a_file(tmp_path: Path) -> None:
    """Every token of the network would become invalid."""
    path = tmp_path / "keys.json"
    path.write_text("precious")
    refused = run_command("keys", "new", path)
    assert (refused.code, path.read_text()) == (2, "precious")
    assert "keys add" in refused.stderr
    assert run_command("keys", "add", path).code == 2
    assert path.read_text() == "precious"
    assert list(tmp_path.iterdir()) == [path]


def test_a_limited_key_signs_for_its_role_only(tmp_path: Path) -> None:
    """``recarga token`` chooses a suitable key, and reports an error if there is none."""
    path = tmp_path / "keys.json"
    assert run_command("keys", "new", path, "--role", "node", "--sub", "server1").code == 0
    refused = run_command("token", "--keys", path, "--role", "operator", "--sub", "root")
    assert (refused.code, refused.stdout) == (2, "")
    assert "operator root" in refused.stderr
    assert run_command("token", "--keys", path, "--role", "node", "--sub", "server1").code == 0
    assert run_command("keys", "add", path, "--role", "driver", "--role", "operator").code == 0
    assert run_command("token", "--keys", path, "--role", "operator", "--sub", "root").code == 0
    refused = run_command("token", "--keys", path, "--role", "reader", "--sub", "r")
    assert (refused.code, "only for driver, node, operator" in refused.stderr) == (2, True)
    assert run_command("keys", "add", path, "--role", "guest").code == 2


def test_the_documented_keys_sign_the_documented_tokens(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """In the order of the page, which a reader follows."""
    page = (Path(__file__).parents[3] / "docs/guides/manage_keys_and_tokens.md").read_text(encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    commands = re.findall(r"^recarga ((?:keys|token) [^#>\n]+)", page, re.MULTILINE)
    assert len(commands) > 5
    for command in commands:
        ended = run_command(*command.split())
        assert ended.code == 0, (command, ended.stderr)


def test_a_company_signs_for_its_own_nodes(tmp_path: Path) -> None:
    """With a key of its own, limited to them, whose public half the network's nodes have."""
    path = tmp_path / "company.json"
    network = tmp_path / "keys.json"
    operator = ("token", "--keys", path, "--role", "operator", "--sub", "me")
    assert run_command("keys", "new", path, "--role", "operator", "--node", "Server 1").code == 2
    assert run_command("keys", "new", path, "--role", "operator", "--node", "server1", "--node", "server2").code == 0
    made = run_command(*operator, "--node", "server1")
    assert unverified_claims(made.stdout.strip())["aud"] == ["recarga", "node:server1"]
    for more in ((), ("--node", "server3")):
        refused = run_command(*operator, *more)
        assert (refused.code, refused.stdout) == (2, "")
        assert "server1, server2 (--node)" in refused.stderr
    assert run_command("keys", "new", network).code == 0
    for _ in range(2):
        assert run_command("keys", "trust", network, path).code == 0
    clock = ManualClock(MachineTime().now_ms())
    keys = KeyFile(network, clock, (Role.NODE, "server2"))
    assert [key.signs for key in keys.keys().keys] == [True, False]
    node = Authenticator(keys, TrustedClock(clock), node_id="server2", cluster="recarga", remembered_max=10)
    assert node.principal(made.stdout.strip()).nodes == {"server1"}
    assert run_command("keys", "add", path, "--algorithm", "HS256").code == 0
    assert "no public half" in run_command("keys", "trust", network, path).stderr


def test_tokens_are_revoked_by_id_by_file_and_by_principal(tmp_path: Path) -> None:
    """Revocations of expired tokens are dropped at the next change; ``keys add`` keeps the others."""
    path = tmp_path / "keys.json"
    shown = tmp_path / "ana.token"
    run_command("keys", "new", path)
    for sub in ("ana", "bia"):
        made = run_command("token", "--keys", path, "--role", "driver", "--sub", sub, "--expires", "1h")
        (tmp_path / f"{sub}.token").write_text(made.stdout)
    clock = ManualClock(MachineTime().now_ms())
    made = Authenticator(
        KeyFile(path, clock, (Role.NODE, "server1")),
        TrustedClock(clock),
        node_id="server1",
        cluster="recarga",
        remembered_max=10,
    )
    ana, bia = (made.principal((tmp_path / f"{sub}.token").read_text().strip()) for sub in ("ana", "bia"))
    assert (ana.sub, bia.sub) == ("ana", "bia")
    document = orjson.loads(path.read_bytes())
    document["recarga_revoked"] = [{"jti": "long-ago", "until_s": 1}]
    path.write_bytes(orjson.dumps(document))
    assert run_command("keys", "revoke", path, "--token-file", shown).code == 0
    assert run_command("keys", "revoke", path, "--sub", "bia", "--role", "driver").code == 0
    assert run_command("keys", "revoke", path, "--jti", "somebody-s").code == 0
    assert run_command("keys", "add", path).code == 0
    kept = orjson.loads(path.read_bytes())["recarga_revoked"]
    assert [entry.get("jti") or entry["sub"] for entry in kept][1:] == ["bia", "somebody-s"]
    assert "long-ago" not in [entry.get("jti") for entry in kept]
    assert 0 < kept[0]["until_s"] - clock.now_ms() // 1000 <= 3_700
    made = Authenticator(
        KeyFile(path, clock, (Role.NODE, "server1")),
        TrustedClock(clock),
        node_id="server1",
        cluster="recarga",
        remembered_max=10,
    )
    for sub in ("ana", "bia"):
        assert not made.counts((tmp_path / f"{sub}.token").read_text().strip())
    for wrong in (
        [],
        ["--jti", "a", "--sub", "b"],
        ["--jti", "a", "--role", "driver"],
        ["--token-file", path],
        ["--token-file", tmp_path / "nowhere"],
    ):
        refused = run_command("keys", "revoke", path, *wrong)
        assert refused.code == 2, wrong


@pytest.mark.parametrize(
    ("more", "words"),
    [
        (["--role", "guest", "--sub", "a"], "role"),
        (["--role", "root", "--sub", "a"], "role"),
        (["--role", "node", "--sub", "Server 1"], "node's id"),
        (["--role", "driver", "--sub", "a", "--expires", "forever"], "--expires"),
        (["--role", "driver", "--sub", "a", "--expires", "900d"], "expires"),
        (["--role", "driver", "--sub", "a", "--cluster", "A B"], "--cluster"),
    ],
)
def test_invalid_options_are_reported(tmp_path: Path, more: list[str], words: str) -> None:
    """Exit code 2, and no token."""
    path = tmp_path / "keys.json"
    run_command("keys", "new", path)
    refused = run_command("token", "--keys", path, *more)
    assert (refused.code, refused.stdout) == (2, "")
    assert words in refused.stderr


@pytest.mark.parametrize(
    ("limits", "is_trusted"),
    [
        ("--role node --sub server2", True),
        ("--role operator --role driver --node server2", True),
        ("--role node", False),
        ("--role node --sub server1", False),
        ("--role node --role operator --sub server2", False),
        ("--role driver --node server1 --node server2", False),
    ],
)
def test_a_partners_keys_are_trusted_only_within_its_nodes(tmp_path, limits, is_trusted) -> None:
    own, theirs, sent = (tmp_path / name for name in ("own.json", "theirs.json", "public.json"))
    run_command("keys", "new", own)
    run_command("keys", "new", theirs, *limits.split())
    run_command("keys", "trust", theirs, own, "--all-nodes")
    sent.write_text(run_command("keys", "public", theirs).stdout)
    assert sent.read_text().count('"kid"') == 1 and '"d"' not in sent.read_text()
    assert (run_command("keys", "trust", own, sent, "--node", "server2").code == 0) is is_trusted
    assert own.read_text().count('"kid"') == 1 + is_trusted


def limits_in(path):
    return [(key.roles, key.sub, key.nodes) for key in read_keys(path.read_text(), "keys").keys if key.signs]


def test_a_rotation_keeps_the_limits_of_each_key(tmp_path):
    path = tmp_path / "keys.json"
    run_command("keys", "new", path, "--role", "node", "--sub", "hill")
    run_command("keys", "add", path, "--role", "operator", "--role", "driver", "--node", "hill")
    before = limits_in(path)
    assert run_command("keys", "add", path).code == 0
    assert limits_in(path) == before + before
    assert run_command("keys", "add", path).code == 0
    assert limits_in(path) == before + before + before


def test_a_key_for_another_role_keeps_the_files_nodes(tmp_path):
    path = tmp_path / "keys.json"
    run_command("keys", "new", path, "--role", "operator", "--node", "hill")
    run_command("keys", "add", path, "--role", "charger")
    other = tmp_path / "other.json"
    run_command("keys", "new", other, "--role", "charger", "--node", "hill")
    assert limits_in(path)[0] == limits_in(other)[0]


def test_a_file_of_public_keys_has_nothing_to_rotate(tmp_path):
    run_command("keys", "new", tmp_path / "keys.json")
    public = tmp_path / "public.json"
    public.write_text(run_command("keys", "public", tmp_path / "keys.json").stdout)
    assert "no private key" in run_command("keys", "add", public).stderr
    assert limits_in(public) == []


@pytest.mark.parametrize(("limits", "is_public"), [("", True), ("", False), ("--role operator --node vale", True)])
def test_somebody_elses_keys_are_trusted_only_with_their_nodes(tmp_path, limits, is_public):
    own = tmp_path / "keys.json"
    theirs = tmp_path / "theirs.json"
    run_command("keys", "new", own)
    run_command("keys", "new", theirs, *limits.split())
    if is_public:
        theirs.write_text(run_command("keys", "public", theirs).stdout)
    before = own.read_text()
    refused = run_command("keys", "trust", own, theirs)
    assert (refused.code, "--node" in refused.stderr, own.read_text()) == (2, True, before)
    assert run_command("keys", "trust", own, theirs, "--all-nodes").code == 0
    assert own.read_text() != before


@pytest.mark.parametrize("command", ["token --role operator", "invite --url http://localhost/ui/ --at vale"])
def test_beside_another_company_a_token_is_for_all_nodes_only_by_choice(tmp_path, command):
    own = tmp_path / "keys.json"
    run_command("keys", "new", own)
    signing = (*command.split(), "--keys", str(own), "--sub", "me")
    assert CliRunner().invoke(app, signing).exit_code == 0
    run_command("keys", "new", tmp_path / "theirs.json", "--role", "operator", "--node", "hill")
    run_command("keys", "trust", own, tmp_path / "theirs.json", "--node", "hill")
    refused = CliRunner().invoke(app, signing)
    assert (refused.exit_code, refused.stdout, "--node" in refused.stderr) == (2, "", True)
    assert CliRunner().invoke(app, [*signing, "--node", "vale"]).exit_code == 0
    assert CliRunner().invoke(app, [*signing, "--all-nodes"]).exit_code == 0


def test_a_drivers_token_has_the_normal_name_and_is_revoked_by_the_typed_name(tmp_path: Path) -> None:
    path = tmp_path / "keys.json"
    typed = " Jose\N{COMBINING ACUTE ACCENT} "
    run_command("keys", "new", path)
    claims = unverified_claims(run_command("token", "--keys", path, "--role", "driver", "--sub", typed).stdout.strip())
    assert claims["sub"] == "José"
    assert run_command("keys", "revoke", path, "--sub", typed).code == 0
    assert read_keys(path.read_bytes(), "keys").revoked.covers(None, Role.DRIVER, "José", claims["iat"])
