"""Each test writes its adapter, scenario and reports into a folder of its own."""

from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace

import aiohttp
import pytest

from sim.scenario.schema import Scenario
from sim.studies.outside import trial
from sim.studies.outside.run import run_races


@pytest.fixture(autouse=True)
def _folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def _no_such_route(url, **_):
    raise aiohttp.ClientError(f"{url}: not found")


@pytest.fixture
def run(monkeypatch):
    """Have a function that plays a run against servers in this process."""

    async def play(*servers, seed=1, **settings):
        by_host = {f"halls{number}.invalid": halls for number, halls in enumerate(servers)}
        session = SimpleNamespace(request=lambda method, url, **more: by_host[url.host].request(method, url, **more))
        session.get = _no_such_route
        monkeypatch.setattr(trial, "open_session", lambda: nullcontext(session))
        servers[0].shape.write_adapter()
        race = {"adapter": "halls.py", "points": 2, "crowd": 3, "sync_s": 0, "churn_s": 0} | settings
        scenario = Scenario.model_validate({"name": "halls", "seed": seed, "time": {"duration_s": 40}, "race": race})
        return await run_races(scenario, [f"http://{host}" for host in by_host], "recarga run", Path("out"))

    return play
