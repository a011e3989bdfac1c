"""The names of connectors in a scenario, for chargers and for vehicles."""

from typing import Annotated, Literal

from pydantic import BeforeValidator, Field

from nodes.domain.point import Connector
from nodes.features.points_files.draft import connector_from, connector_hint
from nodes.util.documents.problems import quoted


def _connector(name: object) -> object:
    """Return the connector for a common name such as ``Type 2``.

    Other types of value are left for pydantic to reject.
    """
    if not isinstance(name, str):
        return name
    connector = connector_from(name)
    if connector is None:
        known = "expected a connector, such as 'Type 2', 'CCS2', 'CHAdeMO' or 'NACS'"
        raise ValueError(f"{known}, found {quoted(name)}{connector_hint(name)}")
    return connector


_Usual = Literal["Type 1", "Type 2", "CCS1", "CCS2", "CHAdeMO", "NACS"]
ConnectorName = Annotated[
    Connector, Field(strict=False), BeforeValidator(_connector, json_schema_input_type=Connector | _Usual)
]
