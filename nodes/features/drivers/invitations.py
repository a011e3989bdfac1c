"""Invitations: made by an operator, used once, and then the record of a device."""

from collections.abc import AsyncIterator
from contextlib import suppress
from dataclasses import replace
from hashlib import sha256

from nodes.actors.node_actor import NodeActor
from nodes.auth.authenticator import Authenticator
from nodes.auth.grants import CHAIN_CHARS_MAX, SEPARATOR, Authority, Secret, new_grant, read_chain, token_with
from nodes.auth.tokens import Grant
from nodes.domain.drivers import DEVICE_S, LINK_S, Invitation
from nodes.errors import Forbidden, InvitationInvalid, InvitationUsed, NodeBusy, Unauthenticated
from nodes.features.drivers import queries
from nodes.features.drivers.blocks import Blocks
from nodes.ports import Clock
from nodes.requests.principal import Principal, Role
from nodes.util.long_work import paced

_INVITATIONS_MAX = 50_000
"""Maximum number of open invitations and devices per node. Each takes about 1.5 kB."""
_REPEAT_MS = 600_000
"""How long a device that has lost the response may ask again."""
_INVALID = "this link is incomplete, has expired or was withdrawn; ask the operator for a new one"


class Invitations:
    """Creates and redeems this node's invitations.

    Without an ``authenticator``, an invitation only tells the device the driver's name.
    """

    def __init__(
        self, node_actor: NodeActor, clock: Clock, blocks: Blocks, authenticator: Authenticator | None
    ) -> None:
        self._all = node_actor.recovered(queries.load).invitations
        self._journal = node_actor.journal
        self._config = node_actor.config
        self._clock = clock
        self._blocks = blocks
        self._authenticator = authenticator

    async def of_drivers(self) -> AsyncIterator[Invitation]:
        """Yield the open invitations and the devices of drivers, oldest first."""
        async for invitation in paced(self._all.values()):
            if self.is_in_force(invitation):
                yield invitation

    def is_in_force(self, invitation: Invitation) -> bool:
        """Whether an invitation is a driver's, and has neither expired nor been withdrawn or signed out."""
        is_over = invitation.is_over(self._clock.now_ms()) or self._blocks.is_signed_out(invitation.id)
        return invitation.role == Role.DRIVER and not is_over

    def find(self, invitation_id: str) -> Invitation | None:
        """Return an invitation that hasn't expired."""
        found = self._all.get(invitation_id)
        return None if found is None or found.is_over(self._clock.now_ms()) else found

    async def create(self, driver_id: str, by: Principal | None, authority: Authority | None) -> tuple[Invitation, str]:
        """Create and commit an invitation for the operator's nodes. Returns the invitation and its link's code."""
        self._blocks.check_driver(driver_id)
        secret = Secret()
        now_ms = self._clock.now_ms()
        node_id = self._config.node_id
        chain = None
        if len(self._all) >= _INVITATIONS_MAX:
            for over in [invitation.id for invitation in self._all.values() if invitation.is_over(now_ms)]:
                del self._all[over]
            if len(self._all) >= _INVITATIONS_MAX:
                raise NodeBusy(f"this node has {_INVITATIONS_MAX} invitations and devices, which is its limit")
        if authority is not None and by is not None:
            to = Grant(self._config.cluster, Role.DRIVER, driver_id, by.nodes)
            chain = authority.sign(new_grant(secret, to, now_ms, DEVICE_S, node=node_id))
            if len(chain) > CHAIN_CHARS_MAX:
                raise Forbidden("the token names too many nodes for an invitation; use one for fewer nodes, or for all")
        invitation = Invitation(
            id=secret.id,
            role=Role.DRIVER.value,
            holder=driver_id,
            grants=chain,
            created_ms=now_ms,
            created_by=None if by is None else by.sub,
            use_by_ms=now_ms + LINK_S * 1000,
            expires_ms=(now_ms // 1000 + DEVICE_S) * 1000,
        )
        await self._save(invitation)
        return invitation, f"{node_id}.{secret.text}"

    def open(self, code: str, key: str | None) -> Invitation:
        """Return the invitation of a link's code, if the device with that ``key`` can use it. Changes nothing."""
        secret, chain = _parts(code)
        invitation = self._all.get(secret.id) or self._brought(secret, chain)
        now_ms = self._clock.now_ms()
        if invitation is None or invitation.is_over(now_ms) or self._blocks.is_signed_out(invitation.id):
            raise InvitationInvalid(_INVALID)
        if invitation.used_ms is not None:
            is_repeated = key is not None and invitation.attempt == _digest(key)
            if not is_repeated or now_ms >= invitation.used_ms + _REPEAT_MS:
                raise InvitationUsed("a device has signed in with this link; ask the operator for a new one")
        if invitation.role == Role.DRIVER:
            if self._blocks.is_erased(invitation.holder, invitation.created_ms):
                raise InvitationInvalid(_INVALID)
            self._blocks.check_driver(invitation.holder)
        return invitation

    async def accept(self, code: str, key: str | None, device: str | None) -> tuple[Invitation, str | None]:
        """Redeem an invitation, and commit that.

        Returns the invitation, and the device's token if the node has keys.
        """
        # No ``await`` comes before ``_save`` has changed the memory, so of two requests one finds it used.
        invitation = self.open(code, key)
        token = self._token(invitation, _parts(code)[0])
        if invitation.used_ms is None:
            attempt = None if key is None else _digest(key)
            invitation = replace(invitation, used_ms=self._clock.now_ms(), device=device, attempt=attempt)
        await self._save(invitation)
        return invitation, token

    def _token(self, invitation: Invitation, secret: Secret) -> str | None:
        if self._authenticator is None:
            return None
        keys = self._authenticator.keys()
        chain = invitation.grants or ""
        signer = self._authenticator.own_key()
        try:
            return token_with(signer, read_chain(chain, keys, self._config.cluster), chain, secret)
        except Unauthenticated as error:  # its operator or key has been revoked
            raise InvitationInvalid(_INVALID) from error

    def _brought(self, secret: Secret, chain: str) -> Invitation | None:
        """Return the invitation for a link from ``recarga invite``, which carries its own grant.

        A key of the network must have signed the grant directly. Otherwise an operator's used link could still invite
        drivers.
        """
        if self._authenticator is None or not chain or SEPARATOR in chain:
            return None
        with suppress(Unauthenticated):
            grant = read_chain(chain, self._authenticator.keys(), self._config.cluster)
            if (grant.key, grant.jti, grant.node) == (secret.public_key, secret.id, self._config.node_id):
                return Invitation(
                    id=secret.id,
                    role=grant.role.value,
                    holder=grant.sub,
                    grants=chain,
                    created_ms=grant.iat * 1000,
                    created_by=None,
                    use_by_ms=min(grant.use_by or 0, grant.exp) * 1000,
                    expires_ms=grant.exp * 1000,
                )
        return None

    async def _save(self, invitation: Invitation) -> None:
        self._all[invitation.id] = invitation
        await self._journal.flushed(self._journal.register(invitation))


def _parts(code: str) -> tuple[Secret, str]:
    """Return the secret and the grant of ``node.secret`` or ``node.secret.grant``."""
    secret, _, chain = code.partition(".")[2].partition(".")
    return Secret(secret), chain


def _digest(key: str) -> str:
    return sha256(key.encode()).hexdigest()
