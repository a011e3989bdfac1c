"""Gives a connected station its password, and makes the station send the password from then on."""

from typing import NamedTuple

from nodes.config import CALL_TIMEOUT_S
from nodes.domain.json_object import Json
from nodes.features.stations.connections.setting_calls import Setting, SettingCalls, count_in
from nodes.features.stations.ocpp.connection import Disconnected
from nodes.features.stations.ocpp.messages import ACCEPTING, status_in
from nodes.features.stations.ocpp.schemas import CallFailed
from nodes.ports import Clock

_PROFILE = Setting("SecurityProfile", "SecurityCtrlr", "SecurityProfile")
_POLL_S = 0.1
_BY_HAND = (
    "Set a password and SecurityProfile 1 (over TLS: 2) at the station, and accept the station with that password "
    "while it is offline. Or accept it with --without-credentials"
)


class Handover(NamedTuple):
    """The outcome of giving a station a password."""

    status: str | None
    """The station's status, or the code of its error. None: the station didn't answer, and may use the password."""
    failure: str | None = None
    """What went wrong and what to do, as a sentence without its subject. None: the station has the password."""


async def give_password(calls: SettingCalls, password: str, clock: Clock) -> Handover:
    """Send a password to a station, and raise the station's security profile if that is 0.

    In profile 0, the usual factory setting in OCPP 1.6, a station stores a password but never sends it. The password
    goes first, because a station refuses a higher profile without one. A station may reconnect as soon as it has the
    password. The profile is no secret, and then goes to the new connection.
    """
    try:
        is_in_profile_0 = await _is_in_profile_0(calls)
    except TimeoutError, Disconnected:
        return Handover("NotSent", f"didn't answer when asked for its SecurityProfile; nothing was changed. {_BY_HAND}")
    of_password = await _change(calls, "the new password", *calls.actor.dialect.set_password(password))
    if of_password.failure is not None or not is_in_profile_0:
        return of_password
    of_profile = await _raise_profile(calls)
    if of_profile.status is None and (new_calls := await _after_reconnection(calls, clock)) is not None:
        if count_in(await new_calls.value(_PROFILE)):  # only the response was lost
            return of_password
        of_profile = await _raise_profile(new_calls)
    return of_password if of_profile.status == "Accepted" else of_profile  # either change may need a restart


async def _raise_profile(calls: SettingCalls) -> Handover:
    profile = "2" if calls.actor.is_over_tls else "1"
    payload = {"key": _PROFILE.key, "value": profile}
    return await _change(calls, f"SecurityProfile {profile}", "ChangeConfiguration", payload)


async def _after_reconnection(calls: SettingCalls, clock: Clock) -> SettingCalls | None:
    """Return the calls on a station's next connection. None: the station hasn't hung up, or doesn't return in time."""
    actor = calls.actor
    has_hung_up = calls.connection.ended.done() and calls.connection.close_reason is None
    until_s = clock.monotonic_s() + CALL_TIMEOUT_S
    while actor.connection is None or actor.connection is calls.connection:
        if not has_hung_up or clock.monotonic_s() >= until_s:
            return None
        await clock.sleep_s(_POLL_S)
    return SettingCalls(actor, actor.connection)


async def _is_in_profile_0(calls: SettingCalls) -> bool:
    """Whether a station says that it sends no password. A station without the security extension has no profile."""
    if not calls.is_16 or calls.actor.has_sent_password:
        return False
    values = await calls.read(_PROFILE)
    return count_in(values.get(_PROFILE, "")) == 0


async def _change(calls: SettingCalls, subject: str, action: str, payload: Json) -> Handover:
    """Send a call that changes a setting. ``subject`` names the change in the text of a failure."""
    try:
        status = status_in(await calls.send(action, payload))
    except CallFailed as error:
        status = f"error {error.code}"
    except TimeoutError, Disconnected:
        doubt = "it may use the old password or the new one. Nothing else was changed"
        return Handover(None, f"didn't answer when given {subject}: {doubt}. Try again. If that fails too: {_BY_HAND}")
    if status in ACCEPTING:
        return Handover(status)
    return Handover(status, f"didn't accept {subject} ({status[:60]}); nothing was changed at the node. {_BY_HAND}")
