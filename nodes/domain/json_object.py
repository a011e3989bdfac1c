"""The type of a JSON object. The audit imports nothing of the nodes, so the laboratory's alias is in ``sim.records.history``."""

from typing import Any

Json = dict[str, Any]
