"""Mails an invitation's link to a driver."""

from nodes.domain.drivers import Invitation
from nodes.errors import MailFailed, NoMailAddress
from nodes.features.mail.contacts import Contacts
from nodes.features.mail.texts import compose_invitation
from nodes.ports import Mailer


class InvitationSender:
    """Sends one driver's invitation while the operator waits. There is no retry: the link must not be stored."""

    def __init__(self, contacts: Contacts, mailer: Mailer, page_url: str, driver_id: str) -> None:
        """Raises ``NoMailAddress`` if the driver has no address."""
        self.page_url = page_url
        self._contact = contacts.get(driver_id)
        self._mailer = mailer
        if not self._contact.email:
            raise NoMailAddress(f"{driver_id} has no address; set one in the driver's contact")

    async def send(self, invitation: Invitation, url: str) -> None:
        """Send the link. Raises ``MailFailed`` if the mail server doesn't accept the mail."""
        failure = await self._mailer.send(compose_invitation(invitation, url, self._contact))
        if failure is not None:
            raise MailFailed(failure.text)
