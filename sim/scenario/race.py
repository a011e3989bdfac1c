"""The section ``race``: crowds that race for points at any reservation server."""

from typing import Annotated

from pydantic import Field

from sim.scenario.quantities import ScenarioModel

RACES_MAX = 500
_Text = Annotated[str, Field(min_length=1, max_length=1_000)]


class StartedServer(ScenarioModel):
    """A server that the run starts, kills and ends."""

    url: Annotated[str, Field(pattern=r"^(https?|tcp)://[^\s@?#]+$", max_length=1_000)]
    """Its address, as for `--target`."""
    start: _Text
    """Shell command that runs it in the foreground, and keeps its data. It is run with your rights."""
    folder: _Text = "."
    """Where the command runs, relative to the scenario."""


class RaceSettings(ScenarioModel):
    """Races against any reservation server, which `--target` or `servers` names (docs/tutorials/test_your_server.md). Of the other
    keys only `name`, `time.duration_s` and, for `recarga capacity`, `slo` count. Without kills, a run takes about a minute at most.
    """

    adapter: _Text | None = None
    """Python file that knows the server's routes, relative to the scenario (docs/guides/write_an_adapter.md). It is run as
    a program. Default: the seed API, ``POST /``, ``GET /`` and ``POST /reservar``."""
    points: Annotated[int, Field(ge=1, le=RACES_MAX)] = 80
    """Races, each for a free point. One that the run has created stays on the server. A double booking ends them early."""
    crowd: Annotated[int, Field(ge=2, le=100)] = 8
    """Drivers who ask for a point, or for its last place, at the same moment."""
    timeout_ms: Annotated[int, Field(ge=10, le=20_000)] = 5_000
    """How long to wait for a response. After that it is unknown whether the request had an effect."""
    sync_s: Annotated[float, Field(ge=0, le=60, allow_inf_nan=False)] = 5
    """How long a server may take to list what happened at another one, and to complete or undo a trip after a crash."""
    churn_s: Annotated[float, Field(ge=0, le=30, allow_inf_nan=False)] = 3
    """How long drivers reserve and cancel a few points, if the adapter can cancel."""
    broker: _Text | None = None
    """The broker for the adapter's `http.mqtt`, such as ``mqtt://127.0.0.1:1883``."""
    servers: Annotated[list[StartedServer], Field(max_length=8)] = []
    """Servers that the run starts itself, so that it can kill them. They need no `--target`."""
    kills: Annotated[int, Field(ge=0, le=50)] = 3
    """How often one of `servers` is killed during bookings, each in turn."""
