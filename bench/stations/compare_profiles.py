"""How near ``fair`` comes to the optimum through OCPP in virtual time, and how many charging profiles that takes."""

import json
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from bench.result import Options, Result, Row
from nodes.util.documents import DocumentError
from sim.fleet.recorded_sessions import read_sessions
from sim.scenario.schema import Replay

_VOLTAGE_V = 208
_CHARGER_W = 32 * _VOLTAGE_V
_VERSIONS = {"none": "without nodes", "1.6": "OCPP 1.6", "2.0.1": "OCPP 2.0.1"}


def run(options: Options) -> Result:
    """Play the sessions of ``--sessions``, or else the drivers of the scenario ``schedulers``, under each of ``--limits``."""
    if unknown := [name for name in options.cases if name not in _VERSIONS]:
        raise SystemExit(f"--cases: expected some of {','.join(_VERSIONS)}, found {unknown[0]}")
    rows = [
        _row(limit_kw, version, *_play(_scenario(options.sessions, limit_kw, version), version))
        for limit_kw in options.limits_kw
        for version in options.cases or _VERSIONS
    ]
    return Result(
        f"fair at chargers of 32 A on one phase of {_VOLTAGE_V} V: {options.sessions or 'the scenario schedulers'}",
        rows,
        notes=[
            "a decision every 5 minutes; 6 A at least; the scheduler knows departures and energies",
            "profiles: every SetChargingProfile of the run, also the stations' defaults",
        ],
    )


def _scenario(sessions: str | None, limit_kw: int, version: str) -> dict[str, Any]:
    kind = {"max_power_w": _CHARGER_W} | ({} if version == "none" else {"ocpp": version})
    power = {"limit_w": 1_000 * limit_kw, "voltage_v": _VOLTAGE_V, "period_s": 300, "knows_departures": True}
    if sessions is None:
        site = {"name": "Office", "chargers": kind | {"count": 50}, "power": power}
        demand = {"vehicles_per_day": {"Mo-Fr": 30}, "arrivals": {"07:00-10:00": 5, "10:00-15:00": 1}}
        return {"extends": "schedulers", "network": {"sites": [site | demand]}, "fleet": {"meter_every_s": 300}}
    path = str(Path(sessions).resolve())
    try:
        recorded = read_sessions(Replay(path=path))
    except DocumentError as error:
        raise SystemExit(str(error)) from error
    last = recorded[-1].arrival
    start = recorded[0].arrival.replace(hour=0, minute=0, second=0, microsecond=0)
    return {
        "name": "profiles",
        "time": {"start": start.isoformat(), "duration_s": (last - start).total_seconds() + 1},
        "network": {"nodes": 1, "kinds": [kind], "power": power},
        "fleet": {"replay": {"path": path}},
    }


def _play(scenario: dict[str, Any], version: str) -> tuple[dict[str, Any], int]:
    """Run and audit a scenario; return its site's figures, and the number of profiles."""
    with TemporaryDirectory(prefix="recarga-bench-") as name:
        file = Path(name, "profiles.json")
        out = Path(name, "run")
        file.write_text(json.dumps(scenario), encoding="utf-8")
        mode = "model" if version == "none" else "virtual"
        command = [sys.executable, "-m", "sim", "run", str(file), "--mode", mode, "--out", str(out)]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode:
            raise SystemExit(f"the run ended with exit code {done.returncode}:\n{done.stdout}{done.stderr}")
        [site] = json.loads((out / "report.json").read_bytes())["power"]
        calls = b"" if version == "none" else (out / "ocpp.jsonl").read_bytes()
    return site, calls.count(b'"action":"SetChargingProfile"')


def _row(limit_kw: int, version: str, site: dict[str, Any], profiles: int) -> Row:
    delivered = 100 * site["energy_wh"] / site["wanted_wh"]
    best_wh = site["optimum"]["energy_wh"]
    best = None if best_wh is None else 100 * best_wh / site["wanted_wh"]
    return {
        "limit, kW": limit_kw,
        "run": _VERSIONS[version],
        "sessions": site["vehicles"],
        "delivered, %": round(delivered, 2),
        "optimum, %": site["optimum"]["note"] if best is None else round(best, 2),
        "points below it": "" if best is None else round(best - delivered, 2),
        "profiles per session": "" if version == "none" else round(profiles / site["vehicles"], 2),
        "left with nothing": site["vehicles_without_energy"],
        "peak, W": site["peak_w"],
    }
