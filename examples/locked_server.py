"""A mend that holds for one process only: each worker has a lock of its own.

Start it with: uvicorn --app-dir examples locked_server:app --port 8000 --workers 2
"""

from threading import Lock

import racy_server
from fastapi import FastAPI

app = FastAPI()
app.include_router(racy_server.points)
lock = Lock()


@app.post("/reservar")
def reservar(reserva: racy_server.Reserva) -> dict[str, str]:
    """Check and write while no other thread of this process does."""
    with lock:
        return racy_server.reservar(reserva)
