"""The section ``race``: crowds that race for points at any reservation server."""

from typing import Annotated

from pydantic import Field

from sim.scenario.quantities import ScenarioModel

RACES_MAX = 500


class RaceSettings(ScenarioModel):
    """Races against any reservation server, which `--target` names (docs/tutorials/test_your_server.md). Of the other
    keys only `name`, `time.duration_s` and, for `recarga capacity`, `slo` count. A run ends within a minute.
    """

    adapter: Annotated[str, Field(min_length=1, max_length=1_000)] | None = None
    """Python file that knows the server's routes, relative to the scenario (docs/guides/write_an_adapter.md). It is run as
    a program. Default: the seed API, ``POST /``, ``GET /`` and ``POST /reservar``."""
    points: Annotated[int, Field(ge=1, le=RACES_MAX)] = 80
    """Races, each for a fresh point, which stays on the server. A double booking ends them early."""
    crowd: Annotated[int, Field(ge=2, le=100)] = 8
    """Drivers who ask for a point at the same moment."""
    timeout_ms: Annotated[int, Field(ge=10, le=20_000)] = 5_000
    """How long to wait for a response. After that it is unknown whether the request had an effect."""
    sync_s: Annotated[float, Field(ge=0, le=10, allow_inf_nan=False)] = 5
    """How long a server may take to list what happened at another one."""
