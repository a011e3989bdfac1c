"""Notices restarts of nodes that the run didn't cause, by the epochs in the nodes' responses."""

from dataclasses import dataclass

from nodes.domain.ids import owner_of
from sim.records.history import Json
from sim.scenario.faults import traits_of


@dataclass(frozen=True, slots=True)
class _Response:
    """The latest answer with a node's highest epoch."""

    epoch: int
    sent_line: int
    sent_ns: int


class RestartWatch:
    """Reads a history's lines while they are written. Each start of a node raises the epoch of the node's responses."""

    def __init__(self) -> None:
        self.restarts: list[tuple[str, Json]] = []
        """Each unplanned restart: the node, and the content of the history's line ``restart``."""
        self._open: dict[int, Json] = {}
        self._latest: dict[str, _Response] = {}
        self._planned: dict[str, int] = {}
        """Number of planned crashes whose restart hasn't been seen yet, by node."""
        self._has_standbys = False

    def record(self, line: Json) -> None:
        """Process a line of the history."""
        process = line["process"]
        if process == "nemesis":
            self._note_fault(line)
        elif line["type"] == "invoke":
            self._open[process] = line
        elif (invoke := self._open.pop(process, None)) is not None and line.get("witness") and line.get("point"):
            is_view = invoke.get("value", {}).get("what") == "view"  # a view may be of an earlier epoch
            if not is_view:
                self._note_response(invoke, line)

    def _note_fault(self, line: Json) -> None:
        self._has_standbys |= traits_of(line["f"]).needs_standbys
        if line["f"] == "crash" and line["value"]["state"] == "broken":
            self._planned[line["node"]] = self._planned.get(line["node"], 0) + 1

    def _note_response(self, invoke: Json, completion: Json) -> None:
        node_id = owner_of(completion["point"])
        epoch = completion["witness"][0]
        before = self._latest.get(node_id)
        if before is not None and epoch < before.epoch:
            return
        self._latest[node_id] = _Response(epoch, invoke["index"], invoke["time_ns"])
        if before is None or epoch == before.epoch:
            return
        planned = self._planned.pop(node_id, 0)
        # With standbys, one fault may start several processes.
        if epoch - before.epoch > planned and not self._has_standbys:
            restart = {
                "epoch": epoch,
                "after_line": before.sent_line,
                "after_ns": before.sent_ns,
                "before_line": completion["index"],
                "before_ns": completion["time_ns"],
            }
            self.restarts.append((node_id, restart))
