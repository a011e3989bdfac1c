"""How mail plugs into a node."""

from collections.abc import Iterable
from functools import partial
from typing import TYPE_CHECKING, Any

from nodes.core.core import Core
from nodes.domain.history.erasure import Person, name_digest
from nodes.features.drivers.blocks import Blocks
from nodes.features.feature import Feature
from nodes.features.history.feature import HistoryFeature
from nodes.features.mail import queries
from nodes.features.mail.contacts import Contacts
from nodes.features.mail.invitations import InvitationSender
from nodes.features.mail.sender import MailSender
from nodes.features.site_power.registry import SiteRegistry
from nodes.features.site_power.service import PowerControl
from nodes.ports import Mailer

if TYPE_CHECKING:
    from fastapi import APIRouter

    from nodes.api.request_handler import RequestHandler


class MailFeature(Feature):
    """Manages a node's contacts and mail. Without a ``mailer``, no events are observed and nothing is sent."""

    loaders = (queries.load,)

    def __init__(
        self,
        core: Core,
        blocks: Blocks,
        sites: SiteRegistry,
        power: PowerControl,
        history: HistoryFeature,
        mailer: Mailer | None,
        public_url: str,
    ) -> None:
        """``public_url`` is the node's address in the links of mails."""
        page_url = f"{public_url.rstrip('/')}/ui/"
        self.contacts = Contacts(core.actor, core.clock)
        self.sender: MailSender | None = None
        self._node_actor = core.actor
        self._blocks = blocks
        self._supervisor = core.supervisor.child()
        if mailer is not None:
            self.sender = MailSender(
                core.actor, core.store, core.clock, core.lease, self.contacts, sites, power, mailer, page_url
            )
            blocks.invitation_mailer.register(partial(InvitationSender, self.contacts, mailer, page_url))
        history.eraser.on_erasing.add(self._erase)
        if self.sender is not None:
            core.events.durable.add(self.sender.on_durable)
            core.events.time_passed.add(self.sender.review)
            core.actor.journal.on_records.add(self.sender.on_records)
            core.condition_sources.append(self.sender.conditions)

    def change_contact(self, driver_id: str, **members: Any) -> None:
        """Set members of a contact, and queue the mails that this makes due.

        Raises ``DriverBlocked`` during the driver's erasure.
        """
        if name_digest(driver_id) in self._blocks.erasing:
            self._blocks.check_driver(driver_id)
        self.contacts.change(driver_id, **members)
        if self.sender is not None:
            for reservation in self._node_actor.reservations_of(driver_id):
                self.sender.review(reservation.point_id)
            self.sender.on_records(self._node_actor.context.line.of_driver(driver_id))

    def routers(self, handler: RequestHandler) -> Iterable[APIRouter]:
        """Return the routes for drivers' contacts and for the preview of a driver import."""
        from nodes.features.driver_files.routes import import_router
        from nodes.features.mail.routes import contacts_router

        return [
            contacts_router(handler, self.contacts, self.change_contact, has_mail=self.sender is not None),
            import_router(handler, self._blocks, self.contacts.by_driver.values()),
        ]

    async def on_start(self) -> None:
        """Start the task that sends mail, if the node has a mailer."""
        if self.sender is not None:
            self._supervisor.restarting("mail", self.sender.run)

    def on_halt(self) -> None:
        """Cancel the task that sends mail."""
        self._supervisor.halt()

    async def on_stop(self) -> None:
        """End the task that sends mail, and wait until the task has ended."""
        await self._supervisor.stop()

    def _erase(self, person: Person) -> None:
        self.contacts.erase(person)
        if self.sender is not None:
            self.sender.retries.pop(person.name or "", None)
