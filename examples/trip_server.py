"""A company's server that books trips with another. A crash leaves half a trip (docs/tutorials/test_your_server.md).

Start it with: NAME=north PEER=http://127.0.0.1:8002 uvicorn --app-dir examples trip_server:app --port 8001
"""

import os
import sqlite3
from contextlib import closing, suppress
from pathlib import Path
from typing import Any
from urllib.error import HTTPError
from urllib.parse import quote
from urllib.request import ProxyHandler, Request, build_opener

from fastapi import APIRouter, FastAPI, HTTPException
from pydantic import BaseModel

NAME = os.environ["NAME"]
PEER = os.environ["PEER"]
DATABASE = Path(os.environ.get("DATA", "runs"), f"{NAME}.db")


class Trip(BaseModel):
    """A driver wants all of these points, or none."""

    driver: str
    points: list[str]


def sql(statement: str, *values: str) -> list[Any]:
    """Run one statement as a transaction, and return its rows."""
    with closing(sqlite3.connect(DATABASE, timeout=30)) as database, database:
        return database.execute(statement, values).fetchall()


DATABASE.parent.mkdir(exist_ok=True)
sql("PRAGMA journal_mode = WAL")
sql("CREATE TABLE IF NOT EXISTS point (id TEXT PRIMARY KEY, driver TEXT)")
points = APIRouter()


@points.post("/points/{name}")
def create(name: str) -> str:
    """Create a point. Its id begins with the company's name."""
    sql("INSERT INTO point VALUES (?, NULL)", f"{NAME}.{name}")
    return f"{NAME}.{name}"


@points.get("/points")
def list_points() -> dict[str, bool]:
    """Return for each own point whether it is taken."""
    return {point: driver is not None for point, driver in sql("SELECT id, driver FROM point")}


@points.put("/points/{point}/{driver}")
def reserve(point: str, driver: str) -> None:
    """Reserve a point of either company, if it is free."""
    if not point.startswith(f"{NAME}."):
        ask_peer("PUT", point, driver)
    elif not sql("UPDATE point SET driver = ? WHERE id = ? AND driver IS NULL RETURNING id", driver, point):
        raise HTTPException(409, "taken")


@points.delete("/points/{point}/{driver}")
def cancel(point: str, driver: str) -> None:
    """Free a point of either company, if that driver has it. So repeating this does no harm."""
    if not point.startswith(f"{NAME}."):
        ask_peer("DELETE", point, driver)
    else:
        sql("UPDATE point SET driver = NULL WHERE id = ? AND driver = ?", point, driver)


def ask_peer(method: str, point: str, driver: str) -> None:
    """Pass a request on to the other company."""
    request = Request(f"{PEER}/points/{quote(point)}/{quote(driver)}", method=method)  # noqa: S310 - the operator sets PEER
    try:
        build_opener(ProxyHandler({})).open(request, timeout=10).close()  # directly, whatever HTTP_PROXY says
    except HTTPError as error:
        raise HTTPException(error.code, "refused by the other company") from error
    except OSError as error:
        raise HTTPException(503, "the other company doesn't answer") from error


app = FastAPI()
app.include_router(points)


@app.post("/trips")
def book_trip(trip: Trip) -> None:
    """Reserve one stop after the other, and undo them if one fails."""
    try:
        for point in trip.points:
            reserve(point, trip.driver)
    except HTTPException:
        for point in trip.points:
            with suppress(HTTPException):
                cancel(point, trip.driver)
        raise
