"""The Helm chart in a real control plane, with its containers' commands run by ``kubelet.py``. (No engine is needed here.)"""

import asyncio
import itertools
import json
import random
import shutil
import subprocess
from base64 import b64decode
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import aiohttp
import aiomqtt
import pytest
import yaml

from bench.postgres import Postgres
from nodes.auth.algorithm import Algorithm
from nodes.auth.keys import new_key
from tests.deploy.bookings import Driver, Ledger, kept
from tests.deploy.control_plane import IN_NAMESPACE, ControlPlane, control_plane, require
from tests.deploy.engine import ROOT
from tests.deploy.http import Server, session
from tests.deploy.kubelet import MACHINES, PATH, Container, Kubelet, Pod, machines
from tests.deploy.patience import PATIENCE_S, POLL_S
from tests.deploy.stations import stations
from tests.support import refusing
from tests.support.waiting import until

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(1500)]

CHART = str(ROOT / "docker" / "chart")
NODES = ("server1", "server2")
POINTS = ("server1.salvador-01", "server2.added")
TIMEOUT = f"--timeout={PATIENCE_S}s"
_LEAST = {"image": "recarga:1", "database": {"secret": "postgres-app"}, "nodes": {"server1": {}}}
_VALUES = _LEAST | {
    "nodes": {"server1": {"host": "server1.example.org", "tlsSecret": "server1-tls"}, "server2": {}},
    "trustedProxies": ["127.0.0.0/8", "::1"],
    "history": {"keep": "400d", "archiveClaim": "archive"},
    "monitoring": {"enabled": True, "dashboard": True},
}


@dataclass
class Release:
    """The installed chart."""

    plane: ControlPlane
    kubelet: Kubelet
    http: aiohttp.ClientSession

    async def helm(self, *arguments: str, chart: str = CHART, patience: str = TIMEOUT) -> str:
        values = ("--values=-", f"--set-file=nodes.server1.points={ROOT / 'data' / 'server1.yaml'}")
        command = ("helm", *arguments, "recarga", chart, *values, "--wait", patience)
        return await self.plane.run(*command, stdin=json.dumps(_VALUES))

    def pods(self, component: str) -> list[Pod]:
        pods = sorted(self.kubelet.pods.values(), key=lambda pod: pod.name)
        return [pod for pod in pods if pod.manifest["metadata"]["labels"]["app.kubernetes.io/component"] == component]

    @property
    def keeper(self) -> Container:
        return self.pods("broker")[0].containers["keeper"]

    def node(self, node_id: str, token: str | None = None) -> Server:
        return Server(self.http, self.kubelet.services[f"recarga-{node_id}:9000"], token)

    async def token(self, role: str, sub: str) -> str:
        return await self.keeper.execute("recarga", "token", "--role", role, "--sub", sub)

    async def secret(self, name: str) -> dict[str, str]:
        data = (await self.plane.named("secrets"))[f"recarga-{name}"]["data"]
        return {file: b64decode(content).decode() for file, content in data.items()}

    async def keys(self) -> list[dict[str, str]]:
        return [await self.secret(name) for name in ("keys", "server1-access", "server2-access")]

    async def serves(self) -> bool:
        """Whether both nodes serve, and are connected to the broker."""
        replies = [await self.node(node_id).get("/readyz") for node_id in NODES]
        return all(reply.status == 200 and reply.body["broker_connected"] for reply in replies)


async def test_install_upgrade_and_drain(
    tmp_path: Path, postgres_server: Postgres, new_database: Callable[[], str]
) -> None:
    """One story, because each step takes the cluster as the last one has left it."""
    if missing := [
        program for program in ("haproxy", "mosquitto", "mosquitto_sub") if not shutil.which(program, path=PATH)
    ]:
        pytest.skip(f"not installed: {', '.join(missing)}")
    async with control_plane(tmp_path) as plane, machines(plane) as kubelet, session() as http:
        await _prepare(plane, _uri(postgres_server, new_database()))
        release = Release(plane, kubelet, http)
        assert "https://server1.example.org/ui/" in await release.helm("install", chart=_with_secrets_of_0_3(tmp_path))
        await until(release.serves, within_s=PATIENCE_S, every_s=POLL_S)
        operator = await release.token("operator", "ops")
        await _one_process_of_each_node_serves(release)
        await _a_node_has_its_own_key_only(release)
        await _the_access_list_follows_new_points(release, operator)
        await _a_revocation_reaches_the_nodes(release)
        await _the_keeper_follows_its_secrets(release)

        keys = await release.keys()
        proxies = release.pods("proxy")
        async with _in_use(release, operator):
            is_helm_3 = (await plane.run("helm", "version", "--short")).startswith("v3")
            replacing = ["--force"] if is_helm_3 else ["--force-replace", "--server-side=false"]
            await release.helm("upgrade", "--set=image=recarga:2", *replacing)
            assert "kind: Secret" not in await plane.run("helm", "get", "manifest", "recarga")
            for node_id in NODES:
                await plane.run("kubectl", "rollout", "status", f"statefulset/recarga-{node_id}", TIMEOUT)
            assert [each.containers["node"].spec["image"] for each in release.pods("process")] == ["recarga:2"] * 4
            assert release.keeper.spec["image"] == "recarga:2"
            assert release.pods("proxy") == proxies

            await until(release.serves, within_s=PATIENCE_S, every_s=POLL_S)
            pods = release.pods("process")
            serving = [pod for pod in pods if (await Server(http, pod.port("http")).get("/readyz")).status == 200]
            machine = serving[0].manifest["spec"]["nodeName"]
            await plane.run("kubectl", "drain", machine, "--delete-emptydir-data", TIMEOUT)
            assert machine not in {pod.manifest["spec"]["nodeName"] for pod in kubelet.pods.values()}
            await until(release.serves, within_s=PATIENCE_S, every_s=POLL_S)
        assert await release.keys() == keys
        assert kubelet.crashes == []
        for pod in release.pods("process"):  # each has served or watched, and has written nothing else
            witness = plane.folder / f"witness-{pod.name}" / f"{pod.name.split('-')[1]}.witness"
            await until(witness.exists, within_s=PATIENCE_S, every_s=POLL_S)
            assert list(witness.parent.iterdir()) == [witness]

        await _a_wrong_database_stops_the_rollout(release, postgres_server, new_database())
        await plane.run("helm", "uninstall", "recarga")
        assert await release.keys() == keys


def _with_secrets_of_0_3(folder: Path) -> str:
    """Return a copy of the chart that has Secrets as objects of its release, as 0.3.0 had. The keeper creates the others."""
    chart = Path(shutil.copytree(CHART, folder / "chart"))
    for name in ("keys", "server1-access"):
        metadata = {"name": f"recarga-{name}", "annotations": {"helm.sh/resource-policy": "keep"}}
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": metadata}
        (chart / "templates" / f"{name}.yaml").write_text(json.dumps(secret))
    return str(chart)


async def _a_wrong_database_stops_the_rollout(release: Release, server: Postgres, empty: str) -> None:
    """One node gets a server that is down, the other an empty database. Their old processes serve on."""
    uris = {"server1": f"postgresql://ana@{refusing.ADDRESS}/x", "server2": _uri(server, empty)}
    await release.plane.api("POST", f"{IN_NAMESPACE}/secrets", {"metadata": {"name": "wrong"}, "stringData": uris})
    for node_id in NODES:
        await release.plane.run("kubectl", "rollout", "status", f"statefulset/recarga-{node_id}", TIMEOUT)
    before = dict(release.kubelet.pods)
    wrong = [f"--set=nodes.{each}.database.secret=wrong,nodes.{each}.database.key={each}" for each in NODES]
    with pytest.raises(AssertionError, match="UPGRADE FAILED"):
        await release.helm("upgrade", "--set=image=recarga:2", *wrong, patience="--timeout=8s")

    async def have_said_why() -> bool:
        pods = [release.kubelet.pods.get(f"recarga-{each}-1") for each in NODES]
        logs = [pod.containers["node"].root / "log" for pod in pods if pod and pod.containers]
        said = "".join(log.read_text() for log in logs if log.exists())
        return "the standby keeps trying" in said and "check --database-url" in said

    await until(have_said_why, within_s=PATIENCE_S, every_s=POLL_S)
    for node_id in NODES:
        new, old = (release.kubelet.pods[f"recarga-{node_id}-{number}"] for number in (1, 0))
        node = new.containers["node"]
        assert [await node.passes(node.spec[probe]) for probe in ("livenessProbe", "readinessProbe")] == [True, False]
        assert old is before[old.name]
    await until(release.serves, within_s=PATIENCE_S, every_s=POLL_S)


def _uri(server: Postgres, url: str) -> str:
    """Return a database's URL as CloudNativePG has it: for its owner, who is no superuser."""
    name = url.partition("?")[0].rpartition("/")[2]
    server.sql(f"create role {name} login password 'of-the-chart'; alter database {name} owner to {name}")
    return f"postgresql://{name}:of-the-chart@127.0.0.1:{server.port}/{name}"


async def _prepare(plane: ControlPlane, uri: str) -> None:
    """Create what the chart expects. The kinds of the Prometheus Operator accept anything here."""
    await plane.api(
        "POST", f"{IN_NAMESPACE}/secrets", {"metadata": {"name": "postgres-app"}, "stringData": {"uri": uri}}
    )
    metadata = {"name": "archive"}
    shared = {"accessModes": ["ReadWriteMany"]}
    size = {"storage": "1Gi"}
    volume = shared | {"capacity": size, "hostPath": {"path": str(plane.folder / "archive")}}
    await plane.api("POST", "/api/v1/persistentvolumes", {"metadata": metadata, "spec": volume})
    claim = shared | {"resources": {"requests": size}}
    await plane.api("POST", f"{IN_NAMESPACE}/persistentvolumeclaims", {"metadata": metadata, "spec": claim})
    for number in range(2 * len(NODES)):  # for the processes' witnesses, because this cluster has no provisioner
        own = volume | {"accessModes": ["ReadWriteOnce"]}
        await plane.api("POST", "/api/v1/persistentvolumes", {"metadata": {"name": f"witness{number}"}, "spec": own})
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    for kind in ("PodMonitor", "PrometheusRule"):
        group = "monitoring.coreos.com"
        plural = f"{kind.lower()}s"
        versions = [{"name": "v1", "served": True, "storage": True, "schema": schema}]
        spec = {"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural}, "versions": versions}
        definition = {"metadata": {"name": f"{plural}.{group}"}, "spec": spec}
        await plane.api("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition)
    await plane.run("kubectl", "wait", "--for=condition=Established", "crd", "--all", TIMEOUT)


async def _one_process_of_each_node_serves(release: Release) -> None:
    """The other is on another machine. Prometheus' token is good for both."""
    token = (await release.secret("prometheus-access"))["token"]
    for node_id in NODES:
        pods = [pod for pod in release.pods("process") if node_id in pod.name]
        assert {pod.manifest["spec"]["nodeName"] for pod in pods} == set(MACHINES)
        found = set()
        for process in (Server(release.http, pod.port("http"), token) for pod in pods):
            metrics = (await process.get("/metrics")).body
            found.add(((await process.get("/readyz")).status, "\nrecarga_standby 1" in metrics))
        assert found == {(200, False), (503, True)}


async def _a_node_has_its_own_key_only(release: Release) -> None:
    for pod in release.pods("process"):
        node = pod.containers["node"]
        keys = json.loads(await node.execute("cat", "/run/recarga/keys.json"))["keys"]
        assert [key["recarga_sub"] for key in keys if "d" in key] == [node.env["RECARGA_ID"]]
        assert await node.execute("ls", "/run/recarga/") == "keys.json\npassword"
    assert (
        await release.pods("broker")[0].containers["mosquitto"].execute("ls", "/access/")
        == "acl\nerlang_cookie\npasswords\nrabbitmq.json"
    )
    link = await release.keeper.execute("recarga", "invite", "--sub", "me")
    assert link.startswith("https://server1.example.org/ui/#/invite/server1.")


async def _the_access_list_follows_new_points(release: Release, operator: str) -> None:
    """Mosquitto drops what its list doesn't allow yet, so the point changes until that is heard."""
    point = {"id": "added", "name": "Novo", "max_power_w": 22_000, "price_per_kwh_minor": 189, "currency": "BRL"}
    node = release.node("server2", operator)
    numbers = itertools.count(1)
    assert (await node.post("/v1/points", point, Idempotency_Key="new")).status == 201
    async with aiomqtt.Client("127.0.0.1", release.kubelet.services["recarga-broker:1884"]) as public:
        await public.subscribe("pontos/server2.added/+")

        async def is_heard() -> bool:
            name = f"Novo-{next(numbers)}"
            reply = await node.send("PATCH", "/v1/points/server2.added", {"name": name}, Idempotency_Key=name)
            assert reply.status == 200, reply
            return len(public.messages) > 0

        await until(is_heard, within_s=PATIENCE_S, every_s=POLL_S)


async def _a_revocation_reaches_the_nodes(release: Release) -> None:
    node = release.node("server2", await release.token("driver", "bia"))
    assert (await node.get("/v1/points")).status == 200
    await release.keeper.execute("recarga", "keys", "revoke", "/keys/keys.json", "--sub", "bia")

    async def is_refused() -> bool:
        is_stored = all('"bia"' in files["keys.json"] for files in await release.keys())
        return is_stored and (await node.get("/v1/points")).status == 401

    await until(is_refused, within_s=PATIENCE_S, every_s=POLL_S)


async def _the_keeper_follows_its_secrets(release: Release) -> None:
    """It fills an emptied one again, creates a deleted one, and takes over keys that an operator puts into one."""
    before = await release.secret("server2-access")
    [network, *_] = await release.keys()
    keys = json.loads(network["keys.json"])
    keys["keys"].append(new_key(Algorithm.EDDSA))
    path = f"{IN_NAMESPACE}/secrets/recarga"
    await release.plane.api("PATCH", f"{path}-server2-access", {"data": {"password": None}})
    await release.plane.api("PATCH", f"{path}-keys", {"stringData": {"keys.json": json.dumps(keys)}})

    async def has_followed() -> bool:
        _, *nodes = await release.keys()
        return all(keys["keys"][-1]["kid"] in files["keys.json"] and "password" in files for files in nodes)

    await until(has_followed, within_s=PATIENCE_S, every_s=POLL_S)
    network = await release.secret("keys")
    await release.plane.api("DELETE", f"{path}-keys")

    async def is_back() -> bool:
        return "data" in (await release.plane.named("secrets")).get("recarga-keys", {})

    await until(is_back, within_s=PATIENCE_S, every_s=POLL_S)
    assert await release.secret("keys") == network
    assert (await release.secret("server2-access"))["password"] == before["password"]


@asynccontextmanager
async def _in_use(release: Release, operator: str) -> AsyncIterator[None]:
    """A driver reserves at both nodes, and stations are connected. Afterwards nothing is lost, and they are back."""
    token = await release.token("driver", "ana")
    ledger = Ledger()
    over = asyncio.Event()
    driver = Driver("ana", [release.node(node_id, token) for node_id in NODES], POINTS, ledger, random.Random(1), 0.1)
    async with stations(release.node("server1", operator), 3) as connected, asyncio.TaskGroup() as group:
        before = dict(connected.connections)
        group.create_task(driver.work(over))
        yield
        over.set()
        await connected.all_online(since=before)
    assert {point for point, _, _ in ledger.booked.values()} == set(POINTS)
    assert (await kept(ledger, release.node("server1", operator)), ledger.overlaps()) == ([], [])


def _template(values: dict[str, Any]) -> subprocess.CompletedProcess[str]:
    require("helm")
    command = ["helm", "template", "recarga", CHART, "--values=-"]
    return subprocess.run(command, input=json.dumps(_LEAST | values), capture_output=True, text=True)


@pytest.mark.parametrize(
    ("values", "message"),
    [
        ({"image": ""}, "image is missing"),
        ({"nodes": {}}, "nodes is empty"),
        ({"database": {"secret": ""}}, "database.secret is missing"),
        ({"history": {"keep": "400d"}}, "history.keep needs history.archiveClaim"),
        ({"nodes": {"Server_1": {}}}, "Server_1"),
        ({"nodes": {"broker": {}}}, "nodes.broker: the chart uses this name"),
        ({"nodes": {"server": {}, "server-1": {}}}, "nodes.server-1: a process of the node server"),
        ({"nodes": {"server1": {"hots": "example.org"}}}, "hots"),
        ({"broker": {"urls": ["rabbitmq:1883"]}}, "urls"),
        ({"broker": {"passwordSecret": "mqtt"}}, "broker.passwordSecret needs broker.urls"),
        ({"processes": 1}, "processes"),
        ({"trustedProxies": ["ingress"]}, "trustedProxies"),
    ],
)
def test_wrong_values_are_refused_with_their_place(values: dict[str, Any], message: str) -> None:
    done = _template(values)
    assert done.returncode != 0
    assert message in done.stderr


def test_a_nodes_settings_replace_the_common_ones() -> None:
    """And a points file arrives as it is, whatever Helm or YAML would make of its text."""
    own = {"database": {"secret": "own"}, "env": {"RECARGA_LOG_LEVEL": "debug"}, "points": "  # {{ São }}\r\n---\n"}
    done = _template({"nodes": {"a": own, "b": {}}, "env": {"RECARGA_LOG_LEVEL": "error"}})
    found = {(each["kind"], each["metadata"]["name"]): each for each in yaml.safe_load_all(done.stdout) if each}
    assert found["ConfigMap", "recarga-a-points"]["data"] == {"points.yaml": own["points"]}
    for node_id, secret, level in (("a", "own", "debug"), ("b", "postgres-app", "error")):
        pod = found["StatefulSet", f"recarga-{node_id}"]["spec"]["template"]["spec"]
        env = pod["containers"][0]["env"]
        assert env[0]["valueFrom"]["secretKeyRef"] == {"name": secret, "key": "uri"}
        assert [each["value"] for each in env if each["name"] == "RECARGA_LOG_LEVEL"] == [level]
        assert (pod["enableServiceLinks"], pod["automountServiceAccountToken"]) == (False, False)


def test_a_broker_cluster_replaces_mosquitto() -> None:
    urls = ["mqtt://{id}@one:1883", "mqtt://{id}@two:1883"]
    done = _template({"broker": {"urls": urls, "passwordSecret": "mqtt"}})
    found = {(each["kind"], each["metadata"]["name"]): each for each in yaml.safe_load_all(done.stdout) if each}
    pod = found["StatefulSet", "recarga-server1"]["spec"]["template"]["spec"]
    env = {variable["name"]: variable.get("value") for variable in pod["containers"][0]["env"]}
    assert env["RECARGA_BROKER"] == "mqtt://server1@one:1883 mqtt://server1@two:1883"
    assert env["RECARGA_BROKER_PASSWORD_FILE"] == "/run/broker/password"
    (secret,) = (volume["secret"] for volume in pod["volumes"] if volume["name"] == "broker-password")
    assert (secret["secretName"], secret["items"]) == ("mqtt", [{"key": "server1", "path": "password"}])
    containers = found["Deployment", "recarga-broker"]["spec"]["template"]["spec"]["containers"]
    assert [container["name"] for container in containers] == ["keeper"]
    assert ("Service", "recarga-broker") not in found
