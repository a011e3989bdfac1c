"""Example messages of OCPP 1.6."""

from ocpp.v16 import call

from tests.nodes.features.stations.stations import Station16, ago

IN_AN_HOUR = "2099-01-01T00:00:00Z"
RESERVE = {"connectorId": 1, "expiryDate": IN_AN_HOUR, "idTag": "TAG1", "reservationId": 7}
PERIODS = {"chargingRateUnit": "A", "chargingSchedulePeriod": [{"startPeriod": 0, "limit": 6.0, "numberPhases": 3}]}
PROFILE = {"chargingProfileId": 1, "stackLevel": 0, "chargingProfileKind": "Absolute"}
ACCEPTED = {"status": "Accepted"}


async def start(
    station: Station16, tag: str = "TAG1", register: int = 1_000, connector: int = 1, at: str | None = None
):
    at = at or ago(seconds=0)
    return await station.call(
        call.StartTransaction(connector_id=connector, id_tag=tag, meter_start=register, timestamp=at)
    )


async def stop(station: Station16, transaction_id: int, register: int, at: str | None = None, **more):
    at = at or ago(seconds=0)
    return await station.call(
        call.StopTransaction(meter_stop=register, timestamp=at, transaction_id=transaction_id, **more)
    )


def reading(transaction_id: int, register: int, at: str | None = None) -> call.MeterValues:
    sampled = {"value": str(register), "measurand": "Energy.Active.Import.Register", "unit": "Wh"}
    value = {"timestamp": at or ago(seconds=0), "sampled_value": [sampled]}
    return call.MeterValues(connector_id=1, transaction_id=transaction_id, meter_value=[value])
