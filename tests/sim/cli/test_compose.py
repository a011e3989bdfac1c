"""``recarga compose``, and what runs on containers refuse before they need Docker."""

import json

import pytest
import yaml

from tests.sim.cli.commands import recarga

pytestmark = pytest.mark.slow


def test_a_project_has_a_service_a_port_and_points_for_each_node(tmp_path):
    changes = ("--set", "network.nodes=4", "--set", "network.container_cpus=0.5")
    said = recarga("compose", "contention", "--out", tmp_path, "--port", "7001", *changes)
    assert said.code == 0, said.err
    node = yaml.safe_load((tmp_path / "compose.yaml").read_bytes())["services"]["server4"]
    assert (node["ports"], node["cpus"]) == (["127.0.0.1:7004:9000"], 0.5)
    assert len(node["environment"]["RECARGA_PEERS"].split()) == 3
    assert len(json.loads((tmp_path / "settings/server4.points.json").read_bytes())["points"]) == 3
    assert "node" in yaml.safe_load((tmp_path / "services.yaml").read_bytes())["services"]


def test_a_project_keeps_the_retention_and_has_one_service_that_builds(tmp_path):
    assert recarga("compose", "contention", "--out", tmp_path, "--set", "network.keep_history_s=400d").code == 0
    services = yaml.safe_load((tmp_path / "compose.yaml").read_bytes())["services"]
    assert services["server1"]["command"][1:3] == ["--keep-history", f"{400 * 86_400}s"]
    bases = yaml.safe_load((tmp_path / "services.yaml").read_bytes())["services"]
    assert [name for name, service in services.items() if "build" in bases[service["extends"]["service"]]] == [
        "volume_owner"
    ]


@pytest.mark.parametrize(
    ("answers", "change", "message"),
    [
        (
            "context*) echo ssh://me@far.example",
            "seed=1",
            "Docker's context (see: docker context ls) names another machine",
        ),
        ("*Cgroup*) echo none false", "faults.0.kind=pause", "can't pause containers"),
        ("*Cgroup*) echo systemd false", "network.container_cpus=1", "can't apply network.container_cpus"),
    ],
)
def test_an_engine_that_cannot_play_the_run_is_refused(tmp_path, monkeypatch, answers, change, message):
    """A script stands in for the engines that the tests don't have."""
    (tmp_path / "docker").write_text(f'#!/bin/sh\ncase "$*" in {answers};; esac\n')
    (tmp_path / "docker").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.delenv("DOCKER_HOST", raising=False)
    said = recarga("run", "contention", "--mode", "compose", "--out", tmp_path / "run", "--set", change)
    assert said.code == 2
    assert message in " ".join(said.err.split())


def test_a_users_files_are_not_replaced(tmp_path):
    (tmp_path / "compose.yaml").write_text("mine")
    assert recarga("compose", "contention", "--out", tmp_path).code == 2
    assert (tmp_path / "compose.yaml").read_text() == "mine"


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (("--set", "faults.0.kind=takeover"), "takeover needs --mode local or --mode virtual"),
        (("--set", "faults.0.kind=disk_full"), "disk_full needs --mode virtual"),
        (("--set", "network.strategy=none"), "virtual runs only"),
        (("--compose", "compose.yaml"), "a project that already runs"),
    ],
)
def test_what_containers_cannot_play_is_refused_before_anything_starts(tmp_path, options, message):
    said = recarga("run", "contention", "--mode", "compose", "--out", tmp_path / "run", *options)
    assert said.code == 2
    assert message in " ".join(said.err.split())
    assert not (tmp_path / "run").exists()


def test_without_docker_a_run_suggests_local_mode(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    said = recarga("run", "contention", "--mode", "compose", "--out", tmp_path / "run")
    assert said.code == 2
    (line,) = said.err.splitlines()
    assert "Docker is not installed; --mode local" in line
    assert not (tmp_path / "run").exists()
