"""The models that clients derive from the API's read the responses of older and newer nodes, and refuse garbage."""

import subprocess
import sys
from enum import StrEnum
from typing import Annotated, Literal

import pytest
from pydantic import BaseModel, Field

from nodes.clients import alert_api, bill_api, driver_api, objects, station_api
from nodes.clients.errors import InvalidResponse
from nodes.responses.record_models import ClientModelOf


class Status(StrEnum):
    OPEN = "OPEN"


class PartAnswer(BaseModel):
    state: Literal["idle"]
    count: Annotated[int, Field(ge=0)] | None


class WholeAnswer(BaseModel):
    id: str = Field(pattern="^a$")
    status: Status
    parts: list[PartAnswer]
    note: str | None
    lenient: bool = False
    witness: list[int]


class Whole(objects.ApiObject, ClientModelOf[WholeAnswer, "witness"]):
    pass


OLDEST = {"id": "a", "status": "OPEN", "parts": []}


def test_a_member_that_is_nullable_has_a_default_or_is_unread_may_be_missing() -> None:
    assert Whole.read(OLDEST).model_dump() == OLDEST | {"note": None, "lenient": False}


def test_a_newer_node_may_send_other_values_and_more_members() -> None:
    data = {"id": "b", "status": "PAUSED", "parts": [{"state": "warm", "count": -1, "more": 1}], "witness": "2-17"}
    whole = Whole.read(data)
    assert (whole.status, whole.parts[0].model_dump(), whole.raw) == ("PAUSED", {"state": "warm", "count": -1}, data)


@pytest.mark.parametrize("data", [None, [], {}, OLDEST | {"status": 1}, OLDEST | {"parts": [{}]}, OLDEST | {"note": 1}])
def test_garbage_is_an_invalid_response(data: object) -> None:
    with pytest.raises(InvalidResponse):
        Whole.read(data)


REQUIRED = {
    objects.NextFree: "start_ms",
    objects.Taken: "open_ended until_ms",
    objects.Point: "as_of_ms currency id location maintenance max_power_w name next_free node price_per_kwh_minor stale status terms",
    objects.Reservation: "currency driver_id end_ms id point_id price_per_kwh_minor start_ms status",
    objects.Session: "cost_minor currency driver_id energy_wh id max_power_w point_id price_per_kwh_minor reservation_id started_ms status",
    objects.Entry: "created_ms driver_id id status wait_until_ms",
    objects.Trip: "coordinator created_ms driver_id id status stops",
    objects.StationConnector: "",
    objects.Station: "connected connectors id node registration",
    objects.Card: "driver_id id_tag status",
    objects.BrokerState: "connected",
    objects.KnownNode: "epoch heard_ms id lag points points_seen reason self since_ms stale state",
    objects.Location: "",
    alert_api.Alert: "details kind node since_ms subject",
    alert_api.WebhookOutcome: "node receiver",
    bill_api.Bill: "cause currency driver_id ended_ms energy_wh excl_minor has_net_prices id incl_minor issued_ms kind lines place point_id started_ms taxes",
    driver_api.Contact: "driver_id email has_mail language muted",
    driver_api.Device: "expires_ms id",
    driver_api.Driver: "blocked cards devices id",
    driver_api.NodeErasure: "node state",
    station_api.Readings: "readings states",
    station_api._Reading: "at_ms",
    station_api.SignedValues: "billed_wh values",
    station_api._SignedValue: "verdict",
}


@pytest.mark.parametrize("model", REQUIRED)
def test_a_new_member_of_a_response_is_not_required_of_older_nodes(model: type[BaseModel]) -> None:
    """Give the member a default in the API's model, or name it as unread in the client's."""
    assert {name for name, field in model.model_fields.items() if field.is_required()} == set(REQUIRED[model].split())


@pytest.mark.slow
def test_clients_load_neither_the_web_framework_nor_the_database() -> None:
    modules = ", ".join(module.__name__ for module in (alert_api, bill_api, driver_api, station_api))
    code = f"import sys, {modules}; assert not {{'fastapi', 'sqlalchemy', 'nodes.ports'}} & sys.modules.keys()"
    subprocess.run([sys.executable, "-c", code], check=True)
