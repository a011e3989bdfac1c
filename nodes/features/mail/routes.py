"""``/v1/contacts``: drivers' mail addresses, mail settings and staff numbers."""

from collections.abc import Callable
from typing import Annotated

from fastapi import APIRouter, Path
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse

from nodes.api.middleware.caller import driver_of
from nodes.api.operations import DRIVERS, OPERATORS, Operations
from nodes.api.parameters import AskedNode, IfVersion
from nodes.api.request_handler import RequestHandler, ok
from nodes.api.schemas.fields import DriverId
from nodes.domain.mail import Contact
from nodes.errors import Forbidden
from nodes.features.mail.contacts import Contacts
from nodes.features.mail.schemas import ContactAnswer, ContactBody, ContactList
from nodes.responses.response import Response
from nodes.responses.versions import check_version, version_of
from nodes.util.long_work import paced

_DriverPath = Annotated[DriverId, Path(examples=["ana"])]
_SHOWN = ("email", "staff_number", "language", "muted", "last_error")


def contacts_router(
    handler: RequestHandler, contacts: Contacts, change: Callable[..., None], *, has_mail: bool
) -> APIRouter:
    """Return the routes. ``change``: see ``MailFeature.change_contact``."""
    api = Operations("drivers", "/v1/contacts")
    path = "/{driver_id:path}"  # a driver's id may have slashes

    def contact_json(contact: Contact) -> dict[str, object]:
        members = {name: getattr(contact, name) for name in _SHOWN}
        return {"driver_id": contact.id, **members, "has_mail": has_mail, "version": _version_of_contact(contact)}

    async def shown(driver_id: str) -> Response:
        contact = contacts.get(driver_id)
        await handler.node.actor.flushed()
        return ok(contact_json(contact))

    @api.get(
        "",
        "listContacts",
        "List the drivers' mail addresses and settings at a node",
        OPERATORS,
        ContactList,
        cost="many",
    )
    async def list_contacts(http: HttpRequest, asked: AskedNode = None) -> HttpResponse:
        """Returns all contacts of a node, without pages. An import uses the list to find drivers by staff number."""

        async def respond() -> Response:
            items = [contact_json(contact) async for contact in paced(contacts.by_driver.values())]
            await handler.node.actor.flushed()
            return ok({"items": items})

        return await handler.respond_at(http, asked, respond)

    @api.get(path, "getContact", "Get a driver's mail address and settings", DRIVERS, ContactAnswer)
    async def get_contact(http: HttpRequest, driver_id: _DriverPath, asked: AskedNode = None) -> HttpResponse:
        """Returns a driver's contact at a node.

        Drivers can only read their own. A driver without a contact has an empty `email`.
        """
        driver_of(http, driver_id)
        return await handler.respond_at(http, asked, lambda: shown(driver_id))

    @api.patch(
        path,
        "changeContact",
        "Change a driver's mail address and settings",
        DRIVERS,
        ContactAnswer,
        "driver-blocked",
        "record-changed",
    )
    async def change_contact(
        http: HttpRequest,
        driver_id: _DriverPath,
        body: ContactBody,
        asked: AskedNode = None,
        if_version: IfVersion = None,
    ) -> HttpResponse:
        """Changes a driver's contact at a single node.

        Contacts are stored per node, like cards. Drivers can set their own `language` and `muted`.
        """
        driver_of(http, driver_id)
        is_by_driver = driver_of(http, None) is not None
        members = body.model_dump(mode="json", exclude_none=True)
        for name in ("email", "staff_number"):
            if is_by_driver and name in members:
                raise Forbidden(f"{name}: only an operator can set it")
        if "muted" in members:
            members["muted"] = tuple(sorted(set(members["muted"])))

        async def respond() -> Response:
            check_version(if_version, _version_of_contact(contacts.get(driver_id)))
            change(driver_id, **members)
            return await shown(driver_id)

        return await handler.respond_at(http, asked, respond, members)

    return api.router


def _version_of_contact(contact: Contact) -> int:
    return version_of([getattr(contact, name) for name in ContactBody.model_fields])
