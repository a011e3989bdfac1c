"""A fault on containers begins with Docker's command, which returns only long after its effect."""

import asyncio
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from sim.scenario.faults import Pause
from sim.worlds.containers import faults
from tests.support.waiting import until


@pytest.mark.parametrize("does_fail", [False, True])
async def test_a_fault_is_held_while_dockers_command_has_not_returned(does_fail, monkeypatch):
    container = SimpleNamespace(id="c1", state="running")
    steps = []

    async def inspected(_):
        return [container]

    async def docker(command, _):
        await until(lambda: "held" in steps)
        if does_fail:
            raise OSError(command)
        container.state = "paused" if command == "pause" else "running"
        steps.append(command)

    async def hold():
        steps.append("held")
        if does_fail:
            await asyncio.Event().wait()

    monkeypatch.setattr(faults, "inspected", inspected)
    monkeypatch.setattr(faults, "docker", docker)
    injecting = faults.ContainerFaults({"server1": container}, {}, Mock()).inject(
        Pause(kind="pause", node="server1", at_s=0), hold
    )
    if does_fail:
        with pytest.raises(OSError, match="pause"):
            await injecting
    else:
        await injecting
    assert steps == (["held"] if does_fail else ["held", "pause", "unpause"])
