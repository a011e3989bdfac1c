"""A driver's app on the client that openapi-python-client has generated. Arguments: a node's URL and two tokens."""

import sys
from io import BytesIO

from recarga_node_client import AuthenticatedClient, models
from recarga_node_client.api.drivers import preview_driver_import
from recarga_node_client.api.operation import export_table
from recarga_node_client.api.points import list_points
from recarga_node_client.api.reservations import cancel_reservation, reserve, start_reservation
from recarga_node_client.api.sessions import stop
from recarga_node_client.types import File

url, *tokens = sys.argv[1:]
driver, operator = (
    AuthenticatedClient(url, token, raise_on_unexpected_status=True, httpx_args={"trust_env": False})
    for token in tokens
)

(point,) = list_points.sync(client=driver, available=True).items
wanted = models.ReservationBody(point_id=point.id, duration_s=1800)
reservation = reserve.sync(client=driver, body=wanted, idempotency_key="first")
assert isinstance(reservation, models.ReservationAnswer), reservation
assert reserve.sync(client=driver, body=wanted, idempotency_key="first") == reservation
assert reserve.sync(client=driver, body=wanted, idempotency_key="second").type_.endswith("window-taken")

session = start_reservation.sync(reservation.id, client=driver)
assert stop.sync(session.id, client=driver).ended_ms >= reservation.start_ms

start_ms = reservation.end_ms + 86_400_000
wanted = models.ReservationBody(point_id=point.id, start_ms=start_ms, end_ms=start_ms + 1_800_000)
later = reserve.sync(client=driver, body=wanted, idempotency_key="third")
assert cancel_reservation.sync(later.id, client=driver).status == "CANCELED"

assert later.id.encode() in export_table.sync("reservation", client=operator).payload.read()
preview = preview_driver_import.sync(client=operator, body=File(BytesIO(b"name,email\nrui,rui@example.com\n")))
assert "rui@example.com" in str(preview.to_dict()), preview
