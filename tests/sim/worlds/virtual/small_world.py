"""A small simulated network in virtual time, for tests."""

from collections.abc import Callable, Coroutine
from pathlib import Path
from random import Random
from typing import Any

from simpy import Environment

from sim.city.city import City
from sim.engine.loop import VirtualLoop
from sim.fleet.fleet import Fleet
from sim.scenario.load import load_scenario
from sim.worlds.virtual.world import VirtualWorld

SMOKE = Path("scenarios/smoke.yaml")


class SmallWorld:
    """A virtual world, with the gauges and the repeated requests that it has reported."""

    def __init__(self, folder: Path, *settings: str, shuffle: Random | None = None, start_s: float = 0) -> None:
        loaded = load_scenario(SMOKE.absolute(), list(settings))
        self.loop = VirtualLoop(Environment(start_s), shuffle=shuffle)  # type: ignore[abstract]
        self.told: list[tuple[str, list[dict[str, Any]]]] = []
        """Gauges of each node's process when it ended."""
        self.copies: list[str] = []
        scenario = loaded.scenario
        city: City = Fleet(scenario).city
        (folder / "nodes").mkdir(parents=True, exist_ok=True)
        self.world = VirtualWorld(
            scenario, city, folder / "nodes", self.loop, lambda *told: self.told.append(told), self.copies.append
        )

    def play(self, body: Callable[[SmallWorld], Coroutine[Any, Any, None]]) -> None:
        """Run a body once all nodes are up and know each other."""

        async def main() -> None:
            await self.world.start()
            await self.world.wait_until_ready(60)
            await body(self)
            await self.world.stop()

        try:
            self.loop.run_until_complete(main())
        finally:
            self.world.abort()

    def fault(self, model: Any, **fields: Any) -> Any:
        return model.model_validate({"at_s": 0, **fields})
