"""The section ``race``: crowds that race for points at any reservation server."""

from typing import Annotated

from pydantic import Field

from sim.scenario.quantities import ScenarioModel

RACES_MAX = 500
BUDGET_S_MAX = 120
_Text = Annotated[str, Field(min_length=1, max_length=1_000)]


class StartedServer(ScenarioModel):
    """A server that the run starts, kills and ends."""

    url: Annotated[str, Field(pattern=r"^(https?|tcp)://[^\s@?#]+$", max_length=1_000)]
    """Address of the server, as for `--target`."""
    start: _Text
    """Shell command that runs the server in the foreground and keeps the server's data.

    The command is run with your rights.
    """
    folder: _Text = "."
    """Working directory of the command, relative to the scenario."""


class RaceSettings(ScenarioModel):
    """Races against any reservation server, which `--target` or `servers` names (docs/tutorials/test_your_server.md). Of the other
    keys only `name`, `seed`, `time.duration_s` and, for `recarga capacity`, `slo` count. Without kills, a default run takes about a minute at most.
    """

    adapter: _Text | None = None
    """Python file that knows the server's routes, relative to the scenario (docs/guides/write_an_adapter.md).

    The file is run as a program. Default: the seed API, ``POST /``, ``GET /`` and ``POST /reservar``.
    """
    points: Annotated[int, Field(ge=1, le=RACES_MAX)] = 80
    """Number of crowds that race, each for a free point. If you set this key, `budget_s` defaults to 0.

    Points that the run has created stay on the server. A double booking ends the races early.
    """
    budget_s: Annotated[float, Field(ge=0, le=BUDGET_S_MAX, allow_inf_nan=False)] = 10
    """How long further races go on after all other tests. The default ends with `time.duration_s` at the latest.

    These races use points again where the server allows that, and end when the run has created 1,000 points.
    """
    crowd: Annotated[int, Field(ge=2, le=100)] = 8
    """Number of drivers who ask for a point, or for its last place, at the same moment."""
    timeout_ms: Annotated[int, Field(ge=10, le=20_000)] = 5_000
    """How long to wait for a response. After a timeout, the request may or may not have had an effect."""
    sync_s: Annotated[float, Field(ge=0, le=60, allow_inf_nan=False)] = 5
    """How long a server may take to list changes made at another server, and to complete or undo a trip after a
    crash.
    """
    churn_s: Annotated[float, Field(ge=0, le=30, allow_inf_nan=False)] = 3
    """How long drivers reserve and cancel a few points, if the adapter can cancel."""
    broker: _Text | None = None
    """The broker for the adapter's `http.mqtt`, such as ``mqtt://127.0.0.1:1883``."""
    servers: Annotated[list[StartedServer], Field(max_length=8)] = []
    """Servers that the run starts itself, and can therefore kill. These servers need no `--target`."""
    kills: Annotated[int, Field(ge=0, le=50)] = 3
    """Number of times that a server is killed during bookings. The entries of `servers` take turns."""

    def budget_within(self, left_s: float) -> float:
        """Return the seconds for further races, if ``left_s`` are left of the scenario's duration."""
        if "budget_s" in self.model_fields_set:
            return self.budget_s
        return 0 if "points" in self.model_fields_set else min(self.budget_s, left_s)
