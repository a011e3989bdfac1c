"""Example messages of OCPP 2.0.1."""

from itertools import count

from ocpp.v201 import call

from tests.nodes.features.stations.stations import Station201, ago

TOKEN = {"id_token": "TAG1", "type": "ISO14443"}


def event(kind: str, number: int, kwh: float | None, at: str, **more: object) -> call.TransactionEvent:
    """Return the report of a transaction at EVSE 1."""
    info = {"transaction_id": "tx-1", **more.pop("info", {})}  # type: ignore[dict-item]
    sampled = [{"value": kwh, "unit_of_measure": {"unit": "kWh"}}]
    values = [] if kwh is None else [{"timestamp": at, "sampled_value": sampled}]
    return call.TransactionEvent(
        event_type=kind, timestamp=at, trigger_reason="MeterValuePeriodic", seq_no=number, transaction_info=info,
        evse={"id": 1, "connector_id": 1}, meter_value=values or None, **more,
    )  # fmt: skip


async def boot(station: Station201) -> str:
    vendor = {"model": "M2", "vendor_name": "Acme"}
    return (await station.call(call.BootNotification(charging_station=vendor, reason="PowerUp"))).status


class Transaction:
    """Makes the events of one transaction of OCPP 2.0.1, a minute apart."""

    def __init__(self, name: str = "tx") -> None:
        self._name = name
        self._numbers = count()

    def __call__(self, trigger: str, evse: int = 0, card: str = "", wh: int = 0) -> call.TransactionEvent:
        number = next(self._numbers)
        at = ago(minutes=10 - number)
        return call.TransactionEvent(
            event_type="Ended" if trigger == "EVDeparted" else "Updated" if number else "Started",
            timestamp=at,
            trigger_reason=trigger,
            seq_no=number,
            transaction_info={"transaction_id": self._name},
            evse={"id": evse} if evse else None,
            id_token={"id_token": card, "type": "ISO14443"} if card else None,
            meter_value=[{"timestamp": at, "sampled_value": [{"value": wh}]}] if wh else None,
        )
