"""Actions of the terminal application for operators: create and change points, maintenance, faults."""

from collections.abc import Callable, Coroutine
from itertools import islice

from nodes.clients.objects import Point, affected_reservations
from nodes.clients.operator_api import Operator, PointChange
from nodes.clients.output import plain
from nodes.clients.terminal.base_app import BaseApp
from nodes.clients.terminal.driver_actions import Actions
from nodes.clients.terminal.forms import ConfirmScreen, FormScreen
from nodes.clients.terminal.panes import OperatorPane
from nodes.clients.terminal.point_form import (
    NewPointScreen,
    change_fields,
    change_from,
    empty_values,
    new_fields,
    new_point,
    values_of,
)
from nodes.clients.times import now_ms

_AFFECTED_SHOWN = 12


class OperatorActions(Actions):
    """Actions on points. All but ``create`` apply to the point selected in the operator's pane."""

    def __init__(self, app: BaseApp) -> None:
        super().__init__(app)
        self._operator = Operator(app.network.client)
        self._draft = empty_values(app.localizer)
        """Input for a new point. The input survives closing the form, until the point has been created."""

    def create(self) -> None:
        """Show the form for a new point."""
        draft = self._draft
        nodes = [node.id for node in self._state.nodes]
        if draft["node"] not in nodes:
            draft["node"] = nodes[0] if nodes else ""

        async def send(key: str) -> Point:
            currency = draft["currency"].strip() or await self._app.network.currency_at(draft["node"]) or ""
            return await self._operator.create_point(new_point(draft | {"currency": currency}), key=key)

        def done(created: Point | None) -> None:
            if created is not None:
                self._draft = empty_values(self._localizer) | {"node": created.node}
                self._store(created, "created")

        title = self._localizer("ask.new")
        label = self._localizer("key.create")
        fields = new_fields(nodes, self._localizer)
        self._app.push_screen(NewPointScreen(title, label, self._localizer, fields, draft, send), done)

    def change(self) -> None:
        """Show the form that changes a point's name, price and terms."""
        self._run(self._change)

    def serve(self) -> None:
        """Take the point out of service or put it back, after confirmation."""
        self._run(self._serve)

    def mend(self) -> None:
        """Report that the point's fault is fixed, after confirmation."""
        self._run(self._mend)

    def _run(self, action: Callable[[Point], Coroutine[None, None, None]]) -> None:
        point = self._app.query_one(OperatorPane).selected
        if point is not None:
            self._app.run_worker(action(point), group="act")

    async def _change(self, shown: Point) -> None:
        point = await self.call(self._app.quick.point(shown.id, fresh=True))
        if point is None:
            return
        values = values_of(point, self._localizer)

        async def send(key: str) -> Point:
            changes = change_from(point, values)
            if changes.is_empty:
                return point
            return await self._operator.change_point(point.id, changes, key=key, if_version=point.settings_version)

        title = self._localizer("ask.change", point=plain(point.name))
        label = self._localizer("key.change")
        fields = change_fields(point, self._localizer)
        form = FormScreen(title, label, self._localizer, fields, values, send)
        changed = await self._app.push_screen_wait(form)
        if changed is not None:
            self._store(changed, "unchanged" if changed is point else "changed")

    async def _serve(self, point: Point) -> None:
        question = self._localizer("ask.in" if point.maintenance else "ask.out", point=plain(point.name))
        if await self.is_confirmed(question):
            change = PointChange(maintenance=not point.maintenance)
            changed = await self.call(self._operator.change_point(point.id, change, if_version=point.settings_version))
            if changed is not None:
                self._store(changed, "changed")
                await self._show_affected(changed)

    async def _show_affected(self, point: Point) -> None:
        """Show the reservations that can't be used now, until the operator closes the dialog."""
        affected = affected_reservations(point)
        if affected:
            windows = (
                f"{self._localizer.span(reservation.start_ms, reservation.end_ms, now_ms())}  {plain(reservation.driver_id)}"
                for reservation in affected
            )
            shown = "\n".join(islice(windows, _AFFECTED_SHOWN)) + "\n…" * (len(affected) > _AFFECTED_SHOWN)
            text = f"{self._localizer('affected', n=len(affected))}\n{shown}"
            await self._app.push_screen_wait(ConfirmScreen(text, [("back", self._localizer("key.back"))]))

    async def _mend(self, point: Point) -> None:
        if await self.is_confirmed(self._localizer("ask.mended", fault=plain(point.fault))):
            changed = await self.call(self._operator.report_fault(point.id, "", if_version=point.settings_version))
            if changed is not None:
                self._store(changed, "changed")

    def _store(self, point: Point, message: str) -> None:
        """Put a changed point into the state, and show the text with the key ``message``."""
        self._state.points[point.id] = point
        self._app.show_message(self._localizer(message, point=plain(point.name)))
        self._app.show("points", "operator")
