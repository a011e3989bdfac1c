"""Execution of a central system's commands, independent of the OCPP version. Results use the status words of 1.6."""

from collections.abc import Callable, Mapping
from urllib.parse import urlsplit

from nodes.features.stations.ocpp.schemas import CallFailed, ErrorCode
from sim.city.charger.cards import ACCEPTED
from sim.city.charger.configuration import Setting
from sim.city.charger.connector import Connector, Permit
from sim.city.charger.dialect import Call
from sim.city.charger.limits import PURPOSES, Profile, Purpose, add_profile, schedule
from sim.city.charger.memory import Authorization, Reservation, Transaction
from sim.city.charger.station import Station
from sim.records.history import Json
from sim.scenario.stations.quirks import Quirk

_AFTER_RESPONSE_S = 1.0
"""Time for the response to leave, before a restart or a new connection."""
_REPORTING_MAX_S = 10.0
"""How long a soft reset waits until the ended transactions are reported."""
_STEP_S = 2.0
"""Time between two statuses of an update or an upload. Nothing is really transferred."""
_UNIT_NAMES = {"A": ("A", "Current"), "W": ("W", "Power")}


class Commands:
    """Executes commands at a station."""

    def __init__(self, station: Station) -> None:
        self._station = station
        self._log_status = "Idle"
        self.responses: dict[str, Callable[[Json], Json]] = {
            "ClearCache": self._clear_cache,
            "GetLog": self._get_log,
            "CancelReservation": lambda payload: accepted_if(self.cancel_reservation(payload["reservationId"])),
            "DataTransfer": lambda _: {"status": "UnknownVendorId"},
        }
        """Handlers by action. The initial handlers are common to all versions, and each version adds more."""

    def respond(self, action: str, payload: Json) -> Json:
        """Respond to a call. Raises ``CallFailed``."""
        if action not in self.responses:
            raise CallFailed(ErrorCode.NOT_SUPPORTED, f"the simulated charger has no {action}")
        return self.responses[action](payload)

    def trigger(self, message: str) -> Json:
        """Respond to a ``TriggerMessage`` for a message that is the same in all versions."""
        uplink = self._station.uplink
        match message:
            case "BootNotification":
                uplink.register()
            case "Heartbeat":
                uplink.notify(message, {})
            case "LogStatusNotification":
                uplink.notify(message, {"status": self._log_status})
            case _:
                return {"status": "NotImplemented"}
        return {"status": "Accepted"}

    def _clear_cache(self, _: Json) -> Json:
        memory = self._station.memory
        memory.cache.clear()
        if Quirk.WIPES_QUEUE in self._station.model.quirks:
            while len(memory.messages) > 1:  # the first one is being sent
                memory.messages.pop()
        return {"status": "Accepted"}

    def _get_log(self, payload: Json) -> Json:
        def status(word: str) -> Call:
            self._log_status = "Idle" if word == "Uploaded" else word
            return "LogStatusNotification", {"status": word, "requestId": payload["requestId"]}

        return {"status": "Accepted", "filename": self.upload_log(status)}

    def reset(self, *, is_hard: bool) -> None:
        """Restart. A soft reset first ends the transactions and reports them."""
        self._station.start(self._reset(is_hard=is_hard))

    def reset_when_idle(self) -> bool:
        """Restart as soon as no transaction is running. Return whether the station is idle now."""
        station = self._station

        def is_idle() -> bool:
            return all(connector.transaction is None for connector in station.connectors.values())

        async def wait() -> None:
            await station.until(is_idle)
            await self._reset(is_hard=False)

        station.start(wait())
        return is_idle()

    async def _reset(self, *, is_hard: bool) -> None:
        station = self._station
        await station.clock.sleep_s(_AFTER_RESPONSE_S)
        if not is_hard:
            for connector in station.connectors.values():
                if connector.transaction is not None:
                    station.charging.stop(connector, "SoftReset")
            waited_s = 0.0
            while station.memory.messages and station.uplink.is_online and waited_s < _REPORTING_MAX_S:
                await station.clock.sleep_s(0.1)
                waited_s += 0.1
        station.restart("RemoteReset", stop_reason="HardReset")

    def unlock(self, number: int) -> bool:
        """Unlock a connector and end its transaction. Return False if there is no such connector."""
        connector = self._station.connectors.get(number)
        if connector is not None and connector.transaction is not None:
            self._station.charging.stop(connector, "UnlockCommand")
        return connector is not None

    def change_availability(self, number: int, *, is_operative: bool) -> str:
        """Take a connector, or the station (0), into or out of service. A running transaction ends first."""
        station = self._station
        if number != 0 and number not in station.connectors:
            return "Rejected"
        numbers = {0, *station.connectors} if number == 0 else {number}
        if is_operative:
            station.memory.inoperative -= numbers
        else:
            station.memory.inoperative |= numbers
        station.charging.refresh()
        is_busy = any(station.connectors[connector_id].transaction is not None for connector_id in numbers - {0})
        return "Scheduled" if is_busy and not is_operative else "Accepted"

    def connector_for(self, number: int | None, card: str, parent: str | None = None) -> Connector | None:
        """Return the connector at which a card may start remotely, or None.

        Without ``number``, a connector with a waiting vehicle is preferred.
        """
        station = self._station
        asked = station.connectors.values() if number is None else [station.connectors.get(number)]
        refusal = station.charging.refusal
        free = [
            connector
            for connector in asked
            if connector is not None and refusal(connector, card, parent, is_remote=True) is None
        ]
        return min(free, key=lambda connector: connector.vehicle is None, default=None)

    def remote_start(
        self,
        connector: Connector,
        card: str,
        profile: Profile | None = None,
        *,
        parent: str | None = None,
        remote_start_id: int | None = None,
    ) -> None:
        """Start a transaction for a card, at once or when a vehicle is plugged in."""

        async def start() -> None:
            authorization = Authorization(ACCEPTED, parent)
            if station.configuration.is_on("AuthorizeRemoteTxRequests"):
                authorization = await station.cards.authorize(card)
            if authorization.status != ACCEPTED:
                return
            if profile is not None:
                self.set_profile(profile)
            station.charging.permit(connector, Permit(card, authorization, remote_start_id, is_remote=True))

        station = self._station
        station.start(start())

    def remote_stop(self, is_meant: Callable[[Transaction], bool]) -> bool:
        """End the running transaction that ``is_meant`` selects. Return False if there is none."""
        for connector in self._station.connectors.values():
            if connector.transaction is not None and is_meant(connector.transaction):
                self._station.start(self._remote_stop(connector, connector.transaction))
                return True
        return False

    async def _remote_stop(self, connector: Connector, transaction: Transaction) -> None:
        if connector.transaction is transaction:
            self._station.charging.stop(connector, "Remote")

    def reserve(self, reservation: Reservation) -> str:
        """Reserve a connector, or any (0), for a card. A reservation of the same id is replaced."""
        station = self._station
        number = reservation.connector_id
        if number != 0 and number not in station.connectors:
            return "Rejected"
        before = station.memory.reservations.pop(reservation.id, None)
        refusal = self._refuse_reservation(number)
        if refusal is not None:
            if before is not None:
                station.memory.reservations[before.id] = before
            return refusal
        station.memory.reservations[reservation.id] = reservation
        station.watch_reservation(reservation.id, reservation.expires_ms)
        station.charging.refresh()
        return "Accepted"

    def _refuse_reservation(self, number: int) -> str | None:
        station = self._station
        if number == 0:
            anywhere = [
                reservation for reservation in station.memory.reservations.values() if reservation.connector_id == 0
            ]
            free = [connector for connector in station.charging.free() if connector.vehicle is None]
            return None if len(free) > len(anywhere) else "Occupied"
        connector = station.connectors[number]
        if connector.error is not None:
            return "Faulted"
        if not station.statuses.is_operative(connector):
            return "Unavailable"
        return None if connector.vehicle is None and connector in station.charging.free() else "Occupied"

    def cancel_reservation(self, reservation_id: int) -> bool:
        """End a reservation. Return False if the id is unknown."""
        if reservation_id not in self._station.memory.reservations:
            return False
        self._station.charging.end_reservation(reservation_id)
        self._station.charging.refresh()
        return True

    def update_list(self, version: int, entries: Mapping[str, Authorization | None], *, is_full: bool) -> str:
        """Replace or change the local list. An entry without authorization is removed."""
        memory = self._station.memory
        if version <= 0 or (is_full and None in entries.values()):
            return "Failed"
        if not is_full and version <= memory.list_version:
            return "VersionMismatch"
        if is_full:
            memory.local_list.clear()
        for card, authorization in entries.items():
            if authorization is None:
                for known in [entry for entry in memory.local_list if entry.upper() == card.upper()]:
                    del memory.local_list[known]
            else:
                memory.local_list[card] = authorization
        memory.list_version = version
        return "Accepted"

    def set_profile(self, profile: Profile) -> bool:
        """Install a charging profile.

        Return False if there is no such connector, or the station rejects the profile.
        """
        station = self._station
        if (profile.connector_id != 0 and profile.connector_id not in station.connectors) or not self._takes(profile):
            return False
        if Quirk.DROPS_GRANT in station.model.quirks and profile.purpose is Purpose.TRANSACTION:
            connector = station.connectors[profile.connector_id]
            if connector.transaction is not None and not connector.offered_w:
                return True
        for profiles in (station.memory.profiles, station.memory.accepted_profiles):
            profiles[:] = add_profile(profiles, profile)
        station.charging.refresh()
        return True

    def _takes(self, profile: Profile) -> bool:
        """Whether a profile is within the limits of the station's configuration, and acceptable to the firmware."""
        configuration = self._station.configuration
        is_of_transaction = profile.purpose is Purpose.TRANSACTION
        is_dc = not self._station.connectors[1].is_ac
        refuses = {
            Quirk.REJECTS_PHASES: is_dc and profile.names_phases,
            Quirk.REJECTS_PROFILES: True,
            Quirk.ONLY_RELATIVE: profile.start_ms is not None,
            Quirk.ONLY_DEFAULTS: is_of_transaction,
            Quirk.NO_REPLACING: any(stored.id == profile.id for stored in self._station.memory.profiles),
        }
        units = set(configuration["ChargingScheduleAllowedChargingRateUnit"].split(","))
        return (
            not any(map(refuses.get, self._station.model.quirks))
            and not units.isdisjoint(_UNIT_NAMES[profile.unit])
            and 0 <= profile.stack_level <= configuration.number("ChargeProfileMaxStackLevel")
            and len(profile.periods) <= configuration.number("ChargingScheduleMaxPeriods")
        )

    def clear_profiles(self, is_meant: Callable[[Profile], bool]) -> bool:
        """Remove the charging profiles that ``is_meant`` selects. Return False if there were none."""
        profiles = self._station.memory.profiles
        accepted = self._station.memory.accepted_profiles
        accepted[:] = [profile for profile in accepted if not is_meant(profile)]
        kept = [profile for profile in profiles if not is_meant(profile)]
        is_changed = len(kept) < len(profiles)
        profiles[:] = kept
        self._station.charging.refresh()
        return is_changed

    def clear_chosen(self, profile_id: int | None, connector_id: int | None, criteria: Json) -> Json:
        """Respond to ``ClearChargingProfile``. ``criteria`` may name a purpose and a stack level."""
        purpose = criteria.get("chargingProfilePurpose")
        asked = profile_id, connector_id, purpose and PURPOSES[purpose], criteria.get("stackLevel")
        return {"status": "Accepted" if self.clear_profiles(lambda profile: is_chosen(profile, *asked)) else "Unknown"}

    def schedule(self, number: int, duration_s: int, unit: str) -> list[Json]:
        """Return the limits of a connector, or the station (0), from now on, as OCPP's periods in W or A."""
        station = self._station
        charging = station.charging.limited(station.connectors.get(number))
        steps = schedule(station.memory.profiles, charging, station.clock.now_ms(), duration_s * 1000)
        divisor = 1 if unit == "W" else station.model.voltage_v * station.model.phases
        return [
            {"startPeriod": -(-after_ms // 1000), "limit": round(limit_w / divisor, 1)} for after_ms, limit_w in steps
        ]

    def change_setting(self, setting: Setting, value: str) -> bool:
        """Change a setting with immediate effect. Return False if the setting is read-only, or the value is invalid."""
        station = self._station
        password = station.password
        if setting.name == "MeterValuesSampledData" and Quirk.RESTARTS_ON_SETTING in station.model.quirks:
            self.reset(is_hard=True)
            return False
        is_fixed = setting.name == "MeterValueSampleInterval" and Quirk.RARE_READINGS in station.model.quirks
        if setting.name == "SecurityProfile" and not self._may_change_profile(value):
            return False
        if is_fixed or not station.configuration.change(setting, value):
            return False
        if setting.name == "HeartbeatInterval":
            station.uplink.beat()
        elif setting.name in ("AuthorizationKey", "SecurityProfile"):
            self._use_new_credentials(password)
        else:
            station.charging.set_clocks()
        return True

    def _may_change_profile(self, profile: str) -> bool:
        """Whether a security profile is allowed: the station needs a key, and never goes to a lower profile."""
        configuration = self._station.configuration
        return bool(configuration["AuthorizationKey"]) and profile >= configuration["SecurityProfile"]

    def _use_new_credentials(self, previous_password: str) -> None:
        """Connect again after a change of the key or the security profile, unless the station sends no password."""
        station = self._station
        if station.password:
            station.previous_password = previous_password
            station.tell("the central system has set a new password")
            station.timers.after_s("reconnect", _AFTER_RESPONSE_S, station.uplink.disconnect)

    def update_firmware(self, location: str, from_ms: int, status: Callable[[str], Call]) -> None:
        """Simulate a firmware update: send the status messages, and restart."""
        station = self._station

        def begin() -> None:
            station.start(self._update_firmware(location, status))

        station.timers.at_ms("firmware", max(from_ms, station.clock.now_ms()), begin)

    async def _update_firmware(self, location: str, status: Callable[[str], Call]) -> None:
        station = self._station
        for word in ("Downloading", "Downloaded", "Installing"):
            station.uplink.notify(*status(word))
            await station.clock.sleep_s(_STEP_S)
        station.firmware = urlsplit(location).path.rpartition("/")[2][:50] or station.firmware
        station.announcements.append(status("Installed"))
        station.restart("FirmwareUpdate")

    def upload_log(self, status: Callable[[str], Call]) -> str:
        """Simulate a log upload by sending the status messages. Return the name of the file."""
        self._station.start(self._upload_log(status))
        return f"{self._station.model.id}.log"

    async def _upload_log(self, status: Callable[[str], Call]) -> None:
        for word in ("Uploading", "Uploaded"):
            await self._station.clock.sleep_s(_STEP_S)
            self._station.uplink.notify(*status(word))


def accepted_if(is_accepted: bool) -> Json:
    """Return the response to a call that is accepted or rejected."""
    return {"status": "Accepted" if is_accepted else "Rejected"}


def is_chosen(
    profile: Profile, profile_id: int | None, connector_id: int | None, purpose: Purpose | None, stack_level: int | None
) -> bool:
    """Whether a profile meets the criteria of ``ClearChargingProfile``. An id overrides the other criteria."""
    if profile_id is not None:
        return profile.id == profile_id
    return (
        connector_id in (None, profile.connector_id)
        and purpose in (None, profile.purpose)
        and stack_level in (None, profile.stack_level)
    )
