"""The process that serves a run's live view. ``sim.report.watch.live_view`` starts the process, and describes its messages."""

import asyncio
import os
import socket
import sys
from collections.abc import AsyncIterator, Callable
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from secrets import compare_digest
from typing import Annotated, Any, Literal

import aiohttp
import orjson
import uvicorn
from fastapi import APIRouter, Body, Depends, FastAPI, Header, HTTPException
from fastapi.responses import FileResponse, HTMLResponse
from fastapi.sse import EventSourceResponse, ServerSentEvent

from nodes.util.http_sessions import direct_session
from sim.measure.gossip_counts import counters_in
from sim.measure.timeline import has_times_of_day
from sim.records.history import Json
from sim.report.watch.layout import Layout, round_frame_s
from sim.report.watch.live_record import LiveRecord
from sim.report.watch.page import live_page
from sim.runs.run_folder import RunFolder
from sim.runs.spectator import Order
from sim.scenario.load import load_scenario

_POLL_S = 0.2
_METRICS_S = 0.5
"""Time limit for reading a node's metrics, so that a paused node doesn't hold up the view."""
_FETCH_S = 10
"""Time that open pages have for fetching the report."""
_NICENESS = 5
_ORDERS_SHOWN = 3


class WatchedRun:
    """The frames and the progress of a run, for any number of pages."""

    def __init__(self, network: Json) -> None:
        self.folder = RunFolder(Path(network["folder"]))
        self.scenario = load_scenario(self.folder.scenario).scenario
        self.breakable: list[str] = network["breakable"]
        self.progress: Json = {"phase": "starting", "elapsed_s": None, "left_s": None}
        self.verdict: tuple[str, str] | None = None
        """The verdict and its reasons, once the run has written a report."""
        self._reported_totals: dict[str, int] = {}
        """The report's totals, which leave out the requests that Ctrl-C has cut off."""
        self.has_ended = False
        self.open_pages = 0
        self._urls: dict[str, str] = network["urls"]
        self._headers = network["headers"]
        time = self.scenario.time
        self._frame_s = round_frame_s((time.duration_s + time.drain_s) / time.scale)
        self._layout = Layout(list(self._urls), network["locations"], {fault.on_node for fault in self.scenario.faults})
        zone = time.zone if has_times_of_day(self.scenario) else None
        self._record = LiveRecord(self._layout, network["no_show_ms"], self._frame_s, zone, self.folder.versions)
        self._frames: list[str] = []
        self._has_last_frame = False
        self._faults: list[str] = []
        """The faults under way. A frame may be longer than a fault, so the page gets the faults with the progress."""
        self._orders: list[Json] = []
        """All orders, each with its ``state``: ``accepted``, then ``begun``, or ``refused`` with a ``refusal``.

        An answered order has ``at_s``, the history's time of the response.
        """
        self._is_ending = False

    @property
    def takes_faults(self) -> bool:
        """Whether drivers still arrive. A later fault couldn't be played again in virtual time."""
        elapsed_s = self.progress["elapsed_s"]
        time = self.scenario.time
        return not self._is_ending and elapsed_s is not None and elapsed_s * time.scale < time.duration_s

    def accept(self, order: Order) -> Order:
        """List an order as accepted, and return the order with its number."""
        self._is_ending |= order.action == "end"
        self._orders.append(order._asdict() | {"state": "accepted"})
        return order._replace(number=len(self._orders) - 1)

    def take(self, message: Json) -> None:
        """Take a message of the run: the verdict, the response to an order, or the progress."""
        if "verdict" in message:
            self.verdict = message["verdict"]
            self._reported_totals = message["totals"]
        elif "order" in message:
            state = "refused" if message["refusal"] else "begun"
            self._orders[message["order"]] |= message | {"state": state, "at_s": self.progress["elapsed_s"] or 0}
        else:
            self.progress = message

    def status(self) -> Json:
        """Return the progress, with the faults under way, the latest orders, and which orders the run still takes."""
        takes_end = not self._is_ending and self.progress["left_s"] is not None
        lists = {"faults": self._faults, "orders": self._orders[-_ORDERS_SHOWN:]}
        return self.progress | lists | {"takes_faults": self.takes_faults, "takes_end": takes_end}

    async def record_frames(self) -> None:
        """Build a frame whenever the frame's period has passed, and the remaining frames when the run has ended."""
        timeout = aiohttp.ClientTimeout(total=_METRICS_S)
        async with direct_session(headers=self._headers, timeout=timeout) as session:
            with self.folder.history.open("rb") as history:
                while not self.has_ended:
                    self._faults = self._record.faults_under_way(history)
                    elapsed_s = self.progress["elapsed_s"] or 0
                    if elapsed_s >= (len(self._frames) + 1) * self._frame_s:
                        await self._sample_gossip(session, elapsed_s)
                        self._frames += map(_as_json, self._record.frames_until(elapsed_s, history))
                    await asyncio.sleep(_POLL_S)
                frames = self._record.remaining_frames(history)
        if frames:
            frames[-1] = replace(frames[-1], totals=replace(frames[-1].totals, **self._reported_totals))
        self._frames += map(_as_json, frames)
        self._has_last_frame = True

    async def events(self, first_frame: int) -> AsyncIterator[ServerSentEvent]:
        """Yield the layout, the frames and the progress, and after the last frame the verdict."""
        setting = {"frame_s": self._frame_s, "scale": self.scenario.time.scale}
        hosts = {"urls": self._urls, "breakable": self.breakable}
        yield ServerSentEvent(event="layout", raw_data=_as_json(self._layout.to_json() | setting | hosts))
        sent = first_frame
        while True:
            if frames := self._frames[sent:]:
                sent += len(frames)
                yield ServerSentEvent(event="frames", id=str(sent), raw_data=f"[{','.join(frames)}]")
            if self._has_last_frame and sent >= len(self._frames):
                files = {"path": str(self.folder.report_html), "tables": str(self.folder.tables)}
                yield ServerSentEvent(event="end", data=files | {"verdict": self.verdict})
                await asyncio.sleep(_FETCH_S)
                return
            yield ServerSentEvent(event="progress", data=self.status())
            await asyncio.sleep(_POLL_S)

    async def _sample_gossip(self, session: aiohttp.ClientSession, elapsed_s: float) -> None:
        counters = {}

        async def read(node_id: str) -> None:
            with suppress(aiohttp.ClientError, TimeoutError):
                async with session.get(f"{self._urls[node_id]}/metrics", raise_for_status=True) as response:
                    counters[node_id] = counters_in(await response.text())

        await asyncio.gather(*(read(row) for row in self._layout.rows if row in self._urls))
        self._record.gossip.add(elapsed_s, counters)


def create_app(run: WatchedRun, secret: str, on_order: Callable[[Order], None]) -> FastAPI:
    """Return the application. All routes lie below the secret, which no other site and no other user knows."""

    async def check_secret(given: str) -> None:
        if not compare_digest(given.encode(), secret.encode()):
            raise HTTPException(404, "open the address that the terminal shows after 'Watch:'")

    async def count_page() -> AsyncIterator[None]:
        run.open_pages += 1
        try:
            yield
        finally:
            run.open_pages -= 1

    router = APIRouter(prefix="/{given}", dependencies=[Depends(check_secret)])

    @router.get("/")
    async def page() -> HTMLResponse:
        headers = {"Referrer-Policy": "no-referrer", "X-Frame-Options": "DENY"}
        return HTMLResponse(live_page(run.scenario.name), headers=headers)

    @router.get("/events", response_class=EventSourceResponse, dependencies=[Depends(count_page)])
    async def events(last_event_id: Annotated[int, Header(ge=0)] = 0) -> AsyncIterator[ServerSentEvent]:
        async for event in run.events(last_event_id):
            yield event

    @router.get("/report.html")
    async def report() -> FileResponse:
        if not run.folder.report_html.exists():
            raise HTTPException(404, "the run has written no report")
        return FileResponse(run.folder.report_html)

    @router.post("/faults", status_code=202)
    async def break_host(
        action: Annotated[Literal["kill", "pause"], Body()],
        host: Annotated[str, Body()],
        seconds: Annotated[float, Body(ge=1, le=60)],
    ) -> Json:
        if host not in run.breakable or not run.takes_faults:
            raise HTTPException(409, "The run can break only its own nodes and broker, and only while drivers arrive.")
        on_order(run.accept(Order(action, host, seconds)))
        return run.status()

    @router.post("/end", status_code=202)
    async def end_run() -> Json:
        on_order(run.accept(Order("end")))
        return run.status()

    app = FastAPI(openapi_url=None)
    app.include_router(router)
    return app


async def serve(listener: socket.socket, network: Json) -> None:
    """Serve the view until standard input ends, and the open pages have fetched the report."""
    run = WatchedRun(network)
    app = create_app(run, network["secret"], _write_order)
    server = uvicorn.Server(uvicorn.Config(app, log_level="error", lifespan="off", timeout_graceful_shutdown=1))
    async with asyncio.TaskGroup() as tasks:
        tasks.create_task(server.serve([listener]))
        tasks.create_task(run.record_frames())
        while line := await asyncio.to_thread(sys.stdin.buffer.readline):
            run.take(orjson.loads(line))
        run.has_ended = True
        while run.open_pages:  # noqa: ASYNC110 - each stream ends by itself within ``_FETCH_S``
            await asyncio.sleep(_POLL_S)
        server.should_exit = True


def _write_order(order: Order) -> None:
    sys.stdout.write(f"{_as_json(order._asdict())}\n")
    sys.stdout.flush()


def _as_json(data: Any) -> str:
    return orjson.dumps(data).decode()


if __name__ == "__main__":
    if first_line := sys.stdin.buffer.readline():
        os.nice(_NICENESS)
        asyncio.run(serve(socket.socket(fileno=int(sys.argv[1])), orjson.loads(first_line)))
