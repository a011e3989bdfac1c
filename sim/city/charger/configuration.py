"""The configuration of a station. A setting has one value, and a name in each OCPP version."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from enum import StrEnum, auto
from functools import cache

MEASURANDS = (
    "Energy.Active.Import.Register",
    "Power.Active.Import",
    "Power.Offered",
    "Current.Import",
    "Voltage",
    "SoC",
)
"""The measurands that the station supports."""
STARTED_MEASURANDS = "SampledDataCtrlr.TxStartedMeasurands"
"""The name of a setting that 1.6 doesn't have."""


class Access(StrEnum):
    """The central system's access rights to a setting."""

    READ = auto()
    READ_WRITE = auto()
    WRITE = auto()
    """Write-only, for a password."""


def _is_flag(text: str) -> bool:
    return text in ("true", "false")


def _is_count(text: str) -> bool:
    return text.isascii() and text.isdigit() and len(text) < 10


def _is_positive(text: str) -> bool:
    return _is_count(text) and int(text) > 0


def _are_measurands(text: str) -> bool:
    return not text or all(name.strip() in MEASURANDS for name in text.split(","))


def _is_password(text: str) -> bool:
    return 16 <= len(text) <= 40


def _is_profile(text: str) -> bool:
    return text in ("0", "1", "2")


_TYPES: dict[Callable[[str], bool], str] = {
    _is_flag: "boolean",
    _is_count: "integer",
    _is_positive: "integer",
    _are_measurands: "MemberList",
}


@dataclass(frozen=True, slots=True)
class Setting:
    """A setting with its key in 1.6, its component and variable in 2.0.1, and a check for valid values.

    The key or the variable is None if the version lacks the setting.
    """

    key: str | None
    variable: tuple[str, str] | None
    value: str
    access: Access = Access.READ
    is_valid: Callable[[str], bool] = str.isprintable

    @property
    def name(self) -> str:
        """The name under which ``Configuration`` keeps the setting."""
        return self.key or ".".join(self.variable or ())

    @property
    def data_type(self) -> str:
        """The setting's data type, as named in 2.0.1."""
        return _TYPES.get(self.is_valid, "string")


def _settings(connectors: int) -> Iterator[Setting]:
    change = Access.READ_WRITE
    read = Access.READ
    register = MEASURANDS[0]
    yield Setting("HeartbeatInterval", ("OCPPCommCtrlr", "HeartbeatInterval"), "300", change, _is_positive)
    yield Setting("ConnectionTimeOut", ("TxCtrlr", "EVConnectionTimeOut"), "60", change, _is_count)
    yield Setting("MeterValueSampleInterval", ("SampledDataCtrlr", "TxUpdatedInterval"), "60", change, _is_count)
    yield Setting(
        "MeterValuesSampledData",
        ("SampledDataCtrlr", "TxUpdatedMeasurands"),
        f"{register},Power.Active.Import,SoC",
        change,
        _are_measurands,
    )
    yield Setting(None, ("SampledDataCtrlr", "TxStartedMeasurands"), register, change, _are_measurands)
    yield Setting("StopTxnSampledData", ("SampledDataCtrlr", "TxEndedMeasurands"), register, change, _are_measurands)
    yield Setting("SampledDataSignReadings", ("SampledDataCtrlr", "SignReadings"), "false", change, _is_flag)
    yield Setting("ClockAlignedDataInterval", ("AlignedDataCtrlr", "Interval"), "0", change, _is_count)
    yield Setting("MeterValuesAlignedData", ("AlignedDataCtrlr", "Measurands"), register, change, _are_measurands)
    yield Setting("StopTxnAlignedData", ("AlignedDataCtrlr", "TxEndedMeasurands"), "", change, _are_measurands)
    yield Setting("TransactionMessageAttempts", ("OCPPCommCtrlr", "MessageAttempts"), "3", change, _is_positive)
    yield Setting(
        "TransactionMessageRetryInterval", ("OCPPCommCtrlr", "MessageAttemptInterval"), "10", change, _is_count
    )
    yield Setting("AuthorizeRemoteTxRequests", ("AuthCtrlr", "AuthorizeRemoteStart"), "false", change, _is_flag)
    yield Setting("LocalAuthorizeOffline", ("AuthCtrlr", "LocalAuthorizeOffline"), "true", change, _is_flag)
    yield Setting("LocalPreAuthorize", ("AuthCtrlr", "LocalPreAuthorize"), "false", change, _is_flag)
    yield Setting(
        "AllowOfflineTxForUnknownId", ("AuthCtrlr", "OfflineTxForUnknownIdEnabled"), "false", change, _is_flag
    )
    yield Setting("StopTransactionOnInvalidId", ("TxCtrlr", "StopTxOnInvalidId"), "true", change, _is_flag)
    yield Setting("StopTransactionOnEVSideDisconnect", ("TxCtrlr", "StopTxOnEVSideDisconnect"), "true")
    yield Setting("AuthorizationCacheEnabled", ("AuthCacheCtrlr", "Enabled"), "true", change, _is_flag)
    yield Setting("LocalAuthListEnabled", ("LocalAuthListCtrlr", "Enabled"), "true", change, _is_flag)
    yield Setting("LocalAuthListMaxLength", None, "10000")
    yield Setting("SendLocalListMaxLength", ("LocalAuthListCtrlr", "ItemsPerMessage"), "1000")
    yield Setting("ReserveConnectorZeroSupported", ("ReservationCtrlr", "NonEvseSpecific"), "true")
    yield Setting("ChargeProfileMaxStackLevel", ("SmartChargingCtrlr", "ProfileStackLevel"), "99")
    yield Setting("ChargingScheduleAllowedChargingRateUnit", ("SmartChargingCtrlr", "RateUnit"), "Current,Power")
    yield Setting("ChargingScheduleMaxPeriods", ("SmartChargingCtrlr", "PeriodsPerSchedule"), "1000")
    yield Setting("MaxChargingProfilesInstalled", ("SmartChargingCtrlr", "Entries"), "100")
    yield Setting("WebSocketPingInterval", ("OCPPCommCtrlr", "WebSocketPingInterval"), "20", change, _is_count)
    yield Setting("AuthorizationKey", ("SecurityCtrlr", "BasicAuthPassword"), "", Access.WRITE, _is_password)
    yield Setting("SecurityProfile", None, "0", change, _is_profile)
    yield Setting("NumberOfConnectors", None, str(connectors))
    yield Setting("GetConfigurationMaxKeys", None, "100")
    yield Setting("ConnectorPhaseRotation", None, "0.RST", change)
    yield Setting("MinimumStatusDuration", None, "0")
    yield Setting("ResetRetries", ("OCPPCommCtrlr", "ResetRetries"), "1", change, _is_count)
    yield Setting("UnlockConnectorOnEVSideDisconnect", ("OCPPCommCtrlr", "UnlockOnEVSideDisconnect"), "true")
    profiles = "Core,FirmwareManagement,LocalAuthListManagement,Reservation,SmartCharging,RemoteTrigger"
    yield Setting("SupportedFeatureProfiles", None, profiles)
    yield Setting(None, ("TxCtrlr", "TxStartPoint"), "PowerPathClosed", read)
    yield Setting(None, ("TxCtrlr", "TxStopPoint"), "PowerPathClosed", read)
    yield Setting(None, ("AuthCtrlr", "Enabled"), "true", read)
    yield Setting(None, ("SampledDataCtrlr", "TxEndedInterval"), "0", read)
    yield Setting(None, ("OCPPCommCtrlr", "OfflineThreshold"), "60", change, _is_count)


def _lowered(component: str, variable: str) -> tuple[str, str]:
    return component.lower(), variable.lower()


@cache
def _indexed_settings(connectors: int) -> tuple[dict[str, Setting], dict[tuple[str, str], Setting]]:
    """Return the settings by name and by variable. The result is cached, because a run has thousands of stations."""
    settings = {setting.name: setting for setting in _settings(connectors)}
    return settings, {_lowered(*setting.variable): setting for setting in settings.values() if setting.variable}


class Configuration:
    """All settings with their values."""

    def __init__(self, connectors: int) -> None:
        self._settings, self._of_variable = _indexed_settings(connectors)
        self._values = {name: setting.value for name, setting in self._settings.items()}

    def __getitem__(self, name: str) -> str:
        return self._values[name]

    def __setitem__(self, name: str, value: str) -> None:
        self._values[name] = value

    def __iter__(self) -> Iterator[Setting]:
        return iter(self._settings.values())

    def remove(self, name: str) -> None:
        """Hide a setting from the central system."""
        self._settings = {key: setting for key, setting in self._settings.items() if key != name}
        self._of_variable = {key: setting for key, setting in self._of_variable.items() if setting.name != name}

    def number(self, name: str) -> int:
        """Return the value of a numeric setting."""
        return int(self._values[name])

    def is_on(self, name: str) -> bool:
        """Return the value of a flag."""
        return self._values[name] == "true"

    def of_key(self, key: str) -> Setting | None:
        """Return the setting with a key of 1.6. Case is ignored, as the standard requires."""
        return next((setting for setting in self if setting.key and setting.key.lower() == key.lower()), None)

    def of_variable(self, component: str, variable: str) -> Setting | None:
        """Return the setting with a component and variable of 2.0.1. Case is ignored, as the standard requires."""
        return self._of_variable.get(_lowered(component, variable))

    def has_component(self, component: str) -> bool:
        """Whether any setting belongs to the named component."""
        return any(component.lower() == name for name, _ in self._of_variable)

    def change(self, setting: Setting, value: str) -> bool:
        """Change a setting for the central system.

        Return False if the setting is read-only, or the value is invalid.
        """
        text = value.lower() if setting.data_type == "boolean" else value
        if setting.access is Access.READ or not setting.is_valid(text):
            return False
        self._values[setting.name] = text
        return True
