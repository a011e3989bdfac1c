"""``/v1/contacts``."""

from collections.abc import Callable
from typing import Annotated

from fastapi import APIRouter, Path, Response
from fastapi import Request as HttpRequest

from nodes.api.middleware.caller import driver_of
from nodes.api.operations import DRIVERS, Operations
from nodes.api.parameters import AskedNode
from nodes.api.request_handler import RequestHandler, ok
from nodes.api.schemas.fields import DriverId
from nodes.errors import Forbidden
from nodes.mail.contacts import Contacts
from nodes.mail.schemas import ContactAnswer, ContactBody
from nodes.responses.answer import Answer

_DriverPath = Annotated[DriverId, Path(examples=["ana"])]


def contacts_router(
    handler: RequestHandler, contacts: Contacts, change: Callable[..., None], *, has_mail: bool
) -> APIRouter:
    """Return the routes. ``change``: see ``MailFeature.change_contact``."""
    api = Operations("drivers", "/v1/contacts")
    path = "/{driver_id:path}"  # a driver's id may have slashes

    async def shown(driver_id: str) -> Answer:
        contact = contacts.get(driver_id)
        await handler.node.actor.flushed()
        members = {name: getattr(contact, name) for name in ("email", "language", "muted", "last_error")}
        return ok({"driver_id": driver_id, **members, "has_mail": has_mail})

    @api.get(path, "getContact", "Get a driver's address for mail", DRIVERS, ContactAnswer)
    async def get_contact(http: HttpRequest, driver_id: _DriverPath, asked: AskedNode = None) -> Response:
        """Drivers read their own. A driver without a contact has an empty `email`."""
        driver_of(http, driver_id)
        return await handler.answer_at(http, asked, lambda: shown(driver_id))

    @api.patch(path, "changeContact", "Change a driver's address for mail", DRIVERS, ContactAnswer, "driver-blocked")
    async def change_contact(
        http: HttpRequest, driver_id: _DriverPath, body: ContactBody, asked: AskedNode = None
    ) -> Response:
        """Each node has its own contacts, as it has its own cards. Drivers set their own `language` and `muted`."""
        driver_of(http, driver_id)
        is_by_driver = driver_of(http, None) is not None
        if is_by_driver and body.email is not None:
            raise Forbidden("email: only an operator can set it")
        members = body.model_dump(mode="json", exclude_none=True)
        if "muted" in members:
            members["muted"] = tuple(sorted(set(members["muted"])))

        async def answer() -> Answer:
            change(driver_id, **members)
            return await shown(driver_id)

        return await handler.answer_at(http, asked, answer, members)

    return api.router
