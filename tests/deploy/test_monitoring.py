"""What Prometheus and Grafana are given is valid, and asks for what a real node measures. (No engine is needed here.)"""

import json
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml
from prometheus_client.parser import text_string_to_metric_families

from nodes.runtime.standby import _METRICS as STANDBY_METRICS
from tests.deploy.dashboard import DASHBOARD, EXPRESSIONS, MONITORING
from tests.deploy.engine import ROOT
from tests.nodes.running import running_node
from tests.support import refusing
from tests.support.waiting import until

ALERTS = MONITORING / "alerts.yaml"
_SUFFIXES = {"counter": ("_total",), "histogram": ("_bucket", "_count", "_sum"), "gauge": ("",)}


def promtool(*arguments: str) -> None:
    program = shutil.which("promtool")
    if program is None:
        pytest.skip("promtool (Debian: prometheus) is not installed")
    done = subprocess.run([program, *arguments], capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr


def read_yaml(path: Path) -> Any:
    return yaml.safe_load(path.read_bytes())


@pytest.mark.parametrize(("name", "tls"), [("duo", ""), ("trio", ""), ("trio", ".tls")])
def test_prometheus_takes_its_configuration(name: str, tls: str, tmp_path: Path) -> None:
    """By its own tool; the targets are the services of the compose file, and token and authority are where the volumes are."""
    text = (MONITORING / f"prometheus.{name}{tls}.yaml").read_text()
    compose = read_yaml(ROOT / "docker" / f"compose.{name}.yaml")["services"]
    volumes = compose["prometheus"]["volumes"]
    if tls:
        compose = read_yaml(ROOT / "docker" / "compose.tls.yaml")["services"]
        volumes += compose["prometheus"]["volumes"]
    nodes = {each["environment"]["RECARGA_URL"] for each in compose.values() if "RECARGA_URL" in each.get("environment", {})}  # fmt: skip
    config = tmp_path / "prometheus.yaml"
    config.write_text(text)
    job = read_yaml(config)["scrape_configs"][0]
    assert {f"{job.get('scheme', 'http')}://{target}" for target in job["static_configs"][0]["targets"]} == nodes
    token = Path(job["authorization"]["credentials_file"])
    assert f"prometheus-access:{token.parent}:ro" in volumes
    assert f"./monitoring/prometheus.{name}{tls}.yaml:/etc/prometheus/prometheus.yml:ro,z" in volumes
    if tls:
        assert job["tls_config"] == {"ca_file": "/tls/ca/ca.pem"}
        assert "ca-tls:/tls:ro" in volumes
    (tmp_path / "token").write_text("a token")
    config.write_text(text.replace(str(token), str(tmp_path / "token")))
    promtool("check", "config", str(config))


async def test_every_metric_of_the_dashboard_is_one_of_a_real_node(tmp_path: Path) -> None:
    """A panel that stays empty for ever looks like all is well."""
    async with running_node(tmp_path, broker=f"mqtt://{refusing.ADDRESS}", peers={"server2": refusing.URL}) as client:
        await client.create()
        client.node.count_standbys.register(lambda: 1)  # as with --standby
        await until(lambda: client.node.alerts.space.database_bytes is not None)  # it is measured in the background
        told = (await client.get("/metrics")).body + (STANDBY_METRICS % 1).decode()
    there = {
        f"{family.name}{suffix}" for family in text_string_to_metric_families(told) for suffix in _SUFFIXES[family.type]
    }
    asked = set(re.findall(r"\brecarga_\w+", " ".join([*EXPRESSIONS, ALERTS.read_text()]))) - {
        "recarga_node"
    }  # a label
    assert len(asked) > 10
    assert asked <= there, asked - there


def test_every_expression_is_promql(tmp_path: Path) -> None:
    """By Prometheus' own parser, as rules."""
    rules = [{"record": f"panel:{number}", "expr": expression} for number, expression in enumerate(EXPRESSIONS)]
    file = tmp_path / "rules.json"  # which is YAML, too
    file.write_text(json.dumps({"groups": [{"name": "dashboard", "rules": rules}]}))
    promtool("check", "rules", str(file))


def test_prometheus_asks_both_processes_of_the_pair(tmp_path: Path) -> None:
    """And finds the rules beside its configuration."""
    services = read_yaml(ROOT / "docker" / "compose.standby.yaml")["services"]
    for source, target, _ in (each.split(":") for each in services["prometheus"]["volumes"] if each.startswith("./")):
        shutil.copy(ROOT / "docker" / source, tmp_path / Path(target).name)
    config = tmp_path / "prometheus.yml"
    [found] = read_yaml(config)["scrape_configs"][0]["static_configs"]
    processes = [name for name, each in services.items() if "RECARGA_STANDBY" in each.get("environment", {})]
    assert found["targets"] == [f"{name}:9000" for name in processes]
    (tmp_path / "token").write_text("a token")
    config.write_text(config.read_text().replace("/run/recarga", str(tmp_path)))
    promtool("check", "config", str(config))


def test_alerts_fire_for_the_nodes_in_trouble_only(tmp_path: Path) -> None:
    """By Prometheus' own evaluation of 30 minutes."""
    series = []
    for node, metrics in {
        "well": {"recarga_standby": ["0x10 1x19", "1x10 0x19"], "recarga_epoch": ["1x10 stale", "_x11 2x19"]},
        "alone": {"recarga_standby": ["0x30", "1x5 stale"]},
        "unseen": {"recarga_standbys_waiting": ["0x30"]},
        "unable": {"recarga_standbys_waiting": ["1x30"], "recarga_standby_able": ["1x30", "0x30"]},
        "waiting": {"recarga_standby": ["1x30", "1x30"]},
        "gone": {"recarga_standby": ["0x5 stale", "1x5 stale"], "up": ["1x5 stale", "1x5 stale"]},
        "flapping": {"recarga_epoch": ["1+1x30"]},
        "overloaded": {"recarga_requests_shed_total": ["0+60x30"]},
        "burst": {"recarga_requests_shed_total": ["0x28 900x2"], "recarga_requests_waiting": ["0x28 900x2"]},
        "full": {"recarga_disk_free_bytes": ["9x30"]},
        "refused": {"recarga_broker_refused": ["1x30"]},
    }.items():
        usual = {"up": ["1x30", "1x30"], "recarga_standby": ["0x30", "1x30"], "recarga_broker_refused": ["0x30"]}
        usual |= {"recarga_disk_free_bytes": ["11x30"], "recarga_disk_size_bytes": ["100x30"]}
        for name, processes in (usual | metrics).items():
            for number, values in enumerate(processes):
                labels = f'job="recarga",recarga_node="{node}",instance="{node}-{number}"'
                series.append({"series": f"{name}{{{labels}}}", "values": values})
    expected = {
        "alone": "RecargaNoStandby",
        "unseen": "RecargaNoStandby",
        "unable": "RecargaStandbyUnable",
        "waiting": "RecargaNodeNotServing",
        "gone": "RecargaNodeNotServing",
        "flapping": "RecargaFrequentTakeovers",
        "overloaded": "RecargaOverloaded",
        "full": "RecargaDiskAlmostFull",
        "refused": "RecargaBrokerRefuses",
    }
    firing = {
        "expr": 'count by (alertname, recarga_node) (ALERTS{alertstate="firing"})',
        "eval_time": "30m",
        "exp_samples": [
            {"labels": f'{{alertname="{alert}",recarga_node="{node}"}}', "value": 1} for node, alert in expected.items()
        ],
    }
    test = {"interval": "1m", "input_series": series, "promql_expr_test": [firing]}
    (tmp_path / "test.json").write_text(json.dumps({"rule_files": [str(ALERTS)], "tests": [test]}))
    promtool("test", "rules", str(tmp_path / "test.json"))


def test_grafana_finds_dashboard_and_data_source() -> None:
    """Ids are unique, panels do not overlap, and all ask the source that is provisioned."""
    source = read_yaml(MONITORING / "grafana" / "datasources" / "prometheus.yaml")["datasources"][0]
    panels = [panel for panel in DASHBOARD["panels"] if panel["type"] != "row"]
    assert {panel["datasource"]["uid"] for panel in panels} == {source["uid"]}
    assert len({panel["id"] for panel in DASHBOARD["panels"]}) == len(DASHBOARD["panels"])
    assert all(panel["title"] and panel["description"] for panel in panels)
    taken = [
        (x, y)
        for panel in DASHBOARD["panels"]
        for x in range(panel["gridPos"]["x"], panel["gridPos"]["x"] + panel["gridPos"]["w"])
        for y in range(panel["gridPos"]["y"], panel["gridPos"]["y"] + panel["gridPos"]["h"])
    ]
    assert len(set(taken)) == len(taken)
    provider = read_yaml(MONITORING / "grafana" / "dashboards" / "files.yaml")["providers"][0]
    services = read_yaml(ROOT / "docker" / "services.yaml")["services"]
    assert f"./monitoring/dashboards:{provider['options']['path']}:ro,z" in services["grafana"]["volumes"]
