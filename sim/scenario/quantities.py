"""Base model and common field types of the scenario schema."""

from typing import Annotated

from pydantic import BaseModel, ConfigDict, Field, model_validator

from nodes.domain.ids import NODE_ID_PATTERN, SLUG_PATTERN


class ScenarioModel(BaseModel):
    """Base of all scenario models: strict types, immutable, and unknown keys are errors, so that no typo is ignored."""

    model_config = ConfigDict(extra="forbid", frozen=True, strict=True, defer_build=True)

    @model_validator(mode="before")
    @classmethod
    def _fill_emptied(cls, data: object) -> object:
        """Treat a null list or section as absent, as happens when everything below the key is commented out."""
        if not isinstance(data, dict) or None not in data.values():
            return data
        fields = {field.alias or name: field for name, field in cls.model_fields.items()}
        emptied = {key for key, value in data.items() if value is None and key in fields}
        emptied = {key for key in emptied if isinstance(fields[key].get_default(), (list, ScenarioModel))}
        return {key: value for key, value in data.items() if key not in emptied}


YEAR_S = 366 * 86_400
"""Length of a leap year in seconds."""

Share = Annotated[float, Field(ge=0, le=1, allow_inf_nan=False)]
"""A share, 0 to 1."""
Seconds = Annotated[float, Field(ge=0, le=YEAR_S, allow_inf_nan=False)]
PerHour = Annotated[float, Field(ge=0, le=36_000, allow_inf_nan=False)]
"""Events per hour of civil time, on average; at most ten a second."""
NodeId = Annotated[str, Field(pattern=NODE_ID_PATTERN)]
Name = Annotated[str, Field(pattern=r"^[a-z0-9][a-z0-9_-]{0,63}$")]
Slug = Annotated[str, Field(pattern=SLUG_PATTERN)]
"""A name that is passed on to nodes, and so must match the nodes' pattern for slugs."""

BROKER = "broker"
VEHICLES = "vehicles"
NOT_NODES = (BROKER, VEHICLES)
"""Hosts that are not nodes: the broker, and all vehicles together. No node may have these ids."""
SHARED_CORES = "shared cores"
WRITER_SUFFIX = " writer"
"""Follows a node's id in the name of the node's writer process. The nodes, their writers, the cores that these share, and the
broker are a network's *resources*."""
Host = NodeId
"""A host of the network: a node's id, ``broker`` or ``vehicles``."""
Hosts = Annotated[list[Host], Field(min_length=1, max_length=52)]
