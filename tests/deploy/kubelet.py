"""Stands in for kubelet and kube-proxy: runs the pods that the scheduler has placed as processes of this machine.

Commands, environment, volumes, probes and hooks are the pod's. But there are no images, users or namespaces: mount paths
are replaced by temporary folders, and ports and Services by free ports on loopback.
"""

import asyncio
import os
import random
import re
import signal
import sys
from base64 import b64decode
from collections.abc import AsyncIterator, Coroutine
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from nodes.healthcheck import healthcheck
from nodes.util.files import write_whole
from sim.worlds.process import free_port
from tests.deploy.control_plane import IN_NAMESPACE, NAMESPACE, ControlPlane
from tests.deploy.patience import PATIENCE_S, POLL_S
from tests.support.tcp_server import tcp_server
from tests.support.waiting import until

MACHINES = ("machine-a", "machine-b")
PATH = os.pathsep.join([str(Path(sys.executable).parent), os.environ["PATH"], "/usr/sbin"])
Json = dict[str, Any]


@dataclass
class Pod:
    """A pod on one of the machines."""

    manifest: Json
    folder: Path
    ports: dict[int, int]
    """The real port of each container port."""
    containers: dict[str, Container] = field(default_factory=dict)
    is_ready: bool = False
    deleted: asyncio.Event = field(default_factory=asyncio.Event)

    @property
    def name(self) -> str:
        return self.manifest["metadata"]["name"]

    def port(self, name: str) -> int:
        """Return the real port of a named one."""
        ports = (port for each in self.manifest["spec"]["containers"] for port in each.get("ports", ()))
        return next(self.ports[port["containerPort"]] for port in ports if port["name"] == name)


@dataclass
class Container:
    """A container of a pod."""

    spec: Json
    pod: Pod
    services: dict[str, int]
    env: dict[str, str] = field(default_factory=dict)

    @property
    def root(self) -> Path:
        return self.pod.folder / self.spec["name"]

    def localized(self, text: str) -> str:
        """Return an argument, a variable or a configuration with the paths and addresses that it has here."""
        paths = "|".join(mount["mountPath"] for mount in self.spec["volumeMounts"])
        text = re.sub(rf"(?<![\w/])({paths})\b", lambda found: f"{self.root}{found[1]}", text)
        for port, real in self.pod.ports.items():
            text = text.replace(f"listener {port}\n", f"listener {real} 127.0.0.1\n")  # Mosquitto
            text = text.replace(f"bind :::{port} ", f"bind :::{real} ")
            text = re.sub(rf"(?:(?<=bind )|127\.0\.0\.1):{port}\b", f"127.0.0.1:{real}", text)  # HAProxy, probes
        for address, real in self.services.items():
            text = re.sub(rf"(?<![\w-]){address}\b", f"127.0.0.1:{real}", text)
        # as root, Mosquitto would change to a user that can't read its files
        return text.replace("per_listener_settings", "user root\nper_listener_settings")

    async def start(self, *command: str, output: Any) -> asyncio.subprocess.Process:
        words = map(self.localized, command)
        return await asyncio.create_subprocess_exec(
            *words, env=self.env, cwd=self.root, stdout=output, stderr=output, start_new_session=True
        )

    async def execute(self, *command: str) -> str:
        """As ``kubectl exec``; the command must succeed."""
        process = await self.start(*command, output=asyncio.subprocess.PIPE)
        printed, errors = await process.communicate()
        assert process.returncode == 0, errors
        return printed.decode().strip()

    async def passes(self, probe: Json) -> bool:
        if "exec" in probe:
            process = await self.start(*probe["exec"]["command"], output=asyncio.subprocess.DEVNULL)
            return await process.wait() == 0
        if get := probe.get("httpGet"):
            url = f"http://127.0.0.1:{self.pod.port(get['port'])}{get['path']}"
            return await asyncio.to_thread(healthcheck, url) is None
        with suppress(OSError):
            (await asyncio.open_connection("127.0.0.1", self.pod.port(probe["tcpSocket"]["port"])))[1].close()
            return True
        return False


class Kubelet:
    """The pods of all machines."""

    def __init__(self, plane: ControlPlane) -> None:
        self.pods: dict[str, Pod] = {}
        self.services: dict[str, int] = {}
        """The real port of each ``service:port``."""
        self.crashes: list[str] = []
        """The logs of containers that exited by themselves. They are started again."""
        self._plane = plane
        self._objects: dict[str, Json] = {}
        self._started: set[str] = set()
        self._tasks: list[asyncio.Task[None]] = []
        self._connections: list[asyncio.StreamWriter] = []
        """The connections from Services to pods."""

    def spawn(self, work: Coroutine[Any, Any, None]) -> None:
        self._tasks.append(asyncio.create_task(work))

    async def close(self) -> None:
        """Kill all containers, and close all connections. Raises what a task has raised."""
        for task in self._tasks:
            task.cancel()
        results = await asyncio.gather(*self._tasks, return_exceptions=True)
        for writer in self._connections:
            writer.close()
        await asyncio.gather(*(writer.wait_closed() for writer in self._connections), return_exceptions=True)
        for result in results:
            if isinstance(result, Exception):
                raise result

    async def follow(self) -> None:
        """Start and stop pods, and update their volumes. Never returns."""
        while True:
            self._objects = {
                kind: await self._plane.named(kind) for kind in ("pods", "services", "secrets", "configmaps")
            }
            for name, service in self._objects["services"].items():
                for port in service["spec"]["ports"]:
                    if (address := f"{name}:{port['port']}") not in self.services:
                        self.services[address] = free_port()
                        self.spawn(self._serve(self.services[address], service["spec"], port["targetPort"]))
            for name, manifest in self._objects["pods"].items():
                uid = manifest["metadata"]["uid"]
                spec = manifest["spec"]
                if "nodeName" in spec and uid not in self._started:
                    self._started.add(uid)
                    ports = [port["containerPort"] for each in spec["containers"] for port in each.get("ports", ())]
                    folder = self._plane.folder / "pods" / f"{name}-{len(self._started)}"
                    self.pods[name] = Pod(manifest, folder, {port: free_port() for port in ports})
                    self.spawn(self._run_pod(self.pods[name]))
                if "deletionTimestamp" in manifest["metadata"] and name in self.pods:
                    self.pods[name].deleted.set()
            for pod in self.pods.values():
                for container in pod.containers.values():
                    self._mount(container)
            await asyncio.sleep(0.3)

    async def _run_pod(self, pod: Pod) -> None:
        containers = [Container(spec, pod, self.services) for spec in pod.manifest["spec"]["containers"]]

        async def is_mounted() -> bool:
            return all(self._mount(container) for container in containers)

        await until(is_mounted, within_s=PATIENCE_S, every_s=POLL_S)
        await self._project(pod)
        pod.containers = {container.spec["name"]: container for container in containers}
        path = f"{IN_NAMESPACE}/pods/{pod.name}"
        async with asyncio.TaskGroup() as group:
            for container in containers:
                group.create_task(self._run_container(container))
            probing = group.create_task(self._report_ready(pod, path))
            await pod.deleted.wait()
            probing.cancel()
        del self.pods[pod.name]
        await self._plane.api("DELETE", path, {"gracePeriodSeconds": 0})

    async def _report_ready(self, pod: Pod, path: str) -> None:
        for container in pod.containers.values():
            for kind in ("startupProbe", "livenessProbe", "readinessProbe"):
                if probe := container.spec.get(kind):
                    await asyncio.sleep(probe.get("initialDelaySeconds", 0))
                    while not await container.passes(probe):
                        await asyncio.sleep(0.2)
                    await asyncio.sleep((probe["successThreshold"] - 1) * probe["periodSeconds"])
        pod.is_ready = True
        ready = {"type": "Ready", "status": "True", "lastTransitionTime": f"{datetime.now(UTC):%FT%TZ}"}
        await self._plane.api("PATCH", f"{path}/status", {"status": {"phase": "Running", "conditions": [ready]}})

    async def _run_container(self, container: Container) -> None:
        spec = container.spec
        pod = container.pod
        log = container.root / "log"
        container.env = self._environment(container)
        command = [*spec.get("command", ["recarga"]), *spec.get("args", ())]
        while not pod.deleted.is_set():
            with log.open("a") as output:
                process = await container.start(*command, output=output)
            try:
                while process.returncode is None and not pod.deleted.is_set():
                    await asyncio.sleep(0.05)
                if process.returncode is not None:
                    self.crashes.append(f"{pod.name}: {log.read_text()[-2000:]}")
                    await asyncio.sleep(5)
                    continue
                await asyncio.sleep(spec["lifecycle"]["preStop"]["sleep"]["seconds"] if "lifecycle" in spec else 0)
                process.terminate()
                async with asyncio.timeout(pod.manifest["spec"]["terminationGracePeriodSeconds"]):
                    await process.wait()
            finally:
                with suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.SIGKILL)
                await process.wait()

    def _environment(self, container: Container) -> dict[str, str]:
        env = {"PATH": PATH, "KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(self._plane.port)}
        # in place of the image's
        env |= {"RECARGA_PORT": str(container.pod.ports.get(9000, 0)), "RECARGA_DATA": str(container.root / "data")}
        for variable in container.spec.get("env", ()):
            if "valueFrom" in variable:
                source = variable["valueFrom"]["secretKeyRef"]
                env[variable["name"]] = self._secret(source["name"])[source["key"]]
            else:
                env[variable["name"]] = container.localized(variable["value"])
        return env

    def _secret(self, name: str) -> dict[str, str]:
        return {key: b64decode(text).decode() for key, text in self._objects["secrets"][name].get("data", {}).items()}

    def _mount(self, container: Container) -> bool:
        """Create or update a container's volumes. Returns whether all that they need exists."""
        volumes = {volume["name"]: volume for volume in container.pod.manifest["spec"]["volumes"]}
        for mount in container.spec["volumeMounts"]:
            volume = volumes[mount["name"]]
            folder = container.pod.folder / "volumes" / mount["name"]
            files = {}
            try:
                if claim := volume.get("persistentVolumeClaim"):
                    folder = self._plane.folder / claim["claimName"]
                elif secret := volume.get("secret"):
                    files = {item["path"]: self._secret(secret["secretName"])[item["key"]] for item in secret["items"]}
                elif config := volume.get("configMap"):
                    texts = self._objects["configmaps"][config["name"]]["data"]
                    files = {name: container.localized(text) for name, text in texts.items()}
            except KeyError:
                return False
            folder.mkdir(parents=True, exist_ok=True)
            for name, text in files.items():
                if not (folder / name).exists() or (folder / name).read_text() != text:
                    write_whole(folder / name, text.encode(), mode=0o440)
            link = Path(f"{container.root}{mount['mountPath']}")
            if not link.exists():
                link.parent.mkdir(parents=True, exist_ok=True)
                link.symlink_to(folder)
        return True

    async def _project(self, pod: Pod) -> None:
        """Fill the volumes with a service account's token."""
        spec = pod.manifest["spec"]
        for volume in spec["volumes"]:
            for source in volume.get("projected", {}).get("sources", ()):
                if "serviceAccountToken" in source:
                    path = f"{IN_NAMESPACE}/serviceaccounts/{spec['serviceAccountName']}/token"
                    token = (await self._plane.api("POST", path, {"spec": {}}))["status"]["token"]
                    files = {source["serviceAccountToken"]["path"]: token}
                elif "configMap" in source:
                    found = await self._plane.api("GET", f"{IN_NAMESPACE}/configmaps/{source['configMap']['name']}")
                    files = found["data"]
                else:
                    fields = {"metadata.namespace": NAMESPACE}
                    items = source["downwardAPI"]["items"]
                    files = {item["path"]: fields[item["fieldRef"]["fieldPath"]] for item in items}
                for name, text in files.items():
                    (pod.folder / "volumes" / volume["name"] / name).write_text(text)

    async def _serve(self, port: int, service: Json, target: str) -> None:
        """Pass each connection to one of the pods that a Service selects."""

        async def accept(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            ports = [
                pod.port(target)
                for pod in self.pods.values()
                if service["selector"].items() <= pod.manifest["metadata"]["labels"].items()
                and (service.get("publishNotReadyAddresses") or (pod.is_ready and not pod.deleted.is_set()))
            ]
            if ports:
                await self._forward(reader, writer, random.choice(ports))
            else:
                writer.close()

        async with tcp_server(accept, port):
            await asyncio.Event().wait()

    async def _forward(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, port: int) -> None:
        try:
            with suppress(OSError):
                from_pod, to_pod = await asyncio.open_connection("127.0.0.1", port)
                self._connections.append(to_pod)
                await asyncio.gather(_copy(reader, to_pod), _copy(from_pod, writer))
        finally:
            writer.close()


async def _copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    try:
        with suppress(OSError):
            while data := await reader.read(65_536):
                writer.write(data)
                await writer.drain()
    finally:
        writer.close()


@asynccontextmanager
async def machines(plane: ControlPlane) -> AsyncIterator[Kubelet]:
    """Have the ``MACHINES`` in a cluster."""
    room = {"cpu": "4", "memory": "8Gi", "pods": "100"}
    status = {"capacity": room, "conditions": [{"type": "Ready", "status": "True"}]}
    for name in MACHINES:
        metadata = {"name": name, "labels": {"kubernetes.io/hostname": name}}
        await plane.api("POST", "/api/v1/nodes", {"metadata": metadata, "status": status})

    async def accept_pods() -> bool:
        return not any(each["spec"].get("taints") for each in (await plane.api("GET", "/api/v1/nodes"))["items"])

    await until(accept_pods, within_s=PATIENCE_S, every_s=POLL_S)
    kubelet = Kubelet(plane)
    kubelet.spawn(kubelet.follow())
    try:
        yield kubelet
    finally:
        await kubelet.close()
