"""Names of real stations' firmware quirks, for scenarios and ``recarga charger``.

``sim.city.charger`` implements the quirks.
"""

from collections.abc import Iterable
from enum import StrEnum


class Quirk(StrEnum):
    """A way in which a station's firmware deviates from OCPP (docs/guides/load_test_with_stations.md)."""

    SAMPLES_FROM_ZERO = "samples-from-zero"
    START_FROM_ZERO = "start-from-zero"
    ID_MAX = "id-max"
    ID_MINUS_ONE = "id-minus-one"
    ID_ZERO = "id-zero"
    ID_COUNTER = "id-counter"
    ID_TRUNCATED = "id-truncated"
    REFUSED_WITHOUT_ID = "refused-without-id"
    STALE_ID = "stale-id"
    SECOND_STOP = "second-stop"
    HANGS_UP = "hangs-up"
    NO_STOP = "no-stop"
    FORGETS_CHARGE = "forgets-charge"
    REJECTS_STOP = "rejects-stop"
    FAILS_STOP = "fails-stop"
    IGNORES_STOP = "ignores-stop"
    STOP_TIMES_OUT = "stop-times-out"
    REJECTS_RESERVATION = "rejects-reservation"
    BROKEN_JSON = "broken-json"
    REJECTS_PROFILES = "rejects-profiles"
    IGNORES_PROFILES = "ignores-profiles"
    LOSES_PROFILES = "loses-profiles"
    IGNORES_AFTER_PAUSE = "ignores-after-pause"
    EARLY_CURRENT = "early-current"
    PROFILE_TIMES_OUT = "profile-times-out"
    STACK_LEVEL_ZERO = "stack-level-zero"
    ONLY_AMPERES = "only-amperes"
    ONLY_WATTS = "only-watts"
    SLEEPING_CARS = "sleeping-cars"
    CLOCK_SET_LATE = "clock-set-late"
    OWN_LIMIT = "own-limit"
    ONLY_RELATIVE = "only-relative"
    ONLY_DEFAULTS = "only-defaults"
    NO_REPLACING = "no-replacing"
    DROPS_GRANT = "drops-grant"
    ENDS_AT_ZERO = "ends-at-zero"
    STARTS_WITH_ENERGY = "starts-with-energy"
    NO_REGISTER = "no-register"
    STILL_REGISTER = "still-register"
    WH_AS_KWH = "wh-as-kwh"
    ODD_SAMPLES = "odd-samples"
    RARE_READINGS = "rare-readings"
    ALL_KEYS = "all-keys"
    CHOOSY_CARS = "choosy-cars"
    WIPES_QUEUE = "wipes-queue"
    RESTARTS_ON_SETTING = "restarts-on-setting"
    SAMPLES_NOTHING = "samples-nothing"
    REJECTS_PHASES = "rejects-phases"
    KWH_AS_WH = "kwh-as-wh"

    @property
    def needs_ocpp16(self) -> bool:
        """Whether the quirk exists only in OCPP 1.6. In 2.0.1 a station chooses the ids of its transactions anyway."""
        return self in _IDS or self in (Quirk.REFUSED_WITHOUT_ID, Quirk.ALL_KEYS)

    @property
    def needs_ocpp201(self) -> bool:
        """Whether the quirk exists only in OCPP 2.0.1. In 1.6 every start and stop carries the meter's register."""
        return self is Quirk.SAMPLES_NOTHING

    @property
    def resists_stop(self) -> bool:
        """Whether the station goes on charging when it is asked to stop."""
        return self in _STOPS

    @property
    def counts_from_zero(self) -> bool:
        """Whether some of the station's readings count from the beginning of the charge."""
        return self in _SCALES

    def excluded_by(self, others: Iterable[Quirk]) -> Quirk | None:
        """Return the first of ``others`` that a station can't have together with this quirk, or None."""
        rivals = {quirk for group in _EXCLUSIVE if self in group for quirk in group} - {self}
        return next((other for other in others if other in rivals), None)


_SCALES = Quirk.SAMPLES_FROM_ZERO, Quirk.START_FROM_ZERO
_IDS = Quirk.ID_MAX, Quirk.ID_MINUS_ONE, Quirk.ID_ZERO, Quirk.ID_COUNTER, Quirk.ID_TRUNCATED
_LOST_STOPS = Quirk.HANGS_UP, Quirk.NO_STOP, Quirk.FORGETS_CHARGE
_STOPS = Quirk.REJECTS_STOP, Quirk.FAILS_STOP, Quirk.IGNORES_STOP, Quirk.STOP_TIMES_OUT
_REGISTERS = Quirk.NO_REGISTER, Quirk.STILL_REGISTER, Quirk.WH_AS_KWH, Quirk.KWH_AS_WH
_EXCLUSIVE = (
    (*_SCALES, *_REGISTERS),
    # A register that is wrong can't tell charges apart, nor stand in for a stop.
    *((odd, quirk) for odd in _REGISTERS for quirk in (*_IDS, *_LOST_STOPS, Quirk.STALE_ID, Quirk.SECOND_STOP)),
    (Quirk.ONLY_DEFAULTS, Quirk.NO_REPLACING, Quirk.DROPS_GRANT),
    (Quirk.ENDS_AT_ZERO, Quirk.STARTS_WITH_ENERGY),
    *((Quirk.OWN_LIMIT, quirk) for quirk in (Quirk.IGNORES_PROFILES, Quirk.LOSES_PROFILES, Quirk.EARLY_CURRENT)),
    _STOPS,
    # Nothing can be billed at a station that can't be set up.
    *((Quirk.SAMPLES_NOTHING, quirk) for quirk in (Quirk.RESTARTS_ON_SETTING, Quirk.RARE_READINGS)),
    # Only frequent samples of its power show that energy is missing.
    *((Quirk.KWH_AS_WH, quirk) for quirk in (Quirk.SAMPLES_NOTHING, Quirk.RARE_READINGS)),
    (Quirk.ONLY_AMPERES, Quirk.ONLY_WATTS),
    (Quirk.REJECTS_PROFILES, Quirk.IGNORES_PROFILES, Quirk.LOSES_PROFILES, Quirk.IGNORES_AFTER_PAUSE),
    # Without its real id, a second stop can't be told from that of the running charge.
    (*_IDS, Quirk.SECOND_STOP),
    # Nor can the stops of two connectors be told apart, if they have neither their ids nor their registers.
    (*_IDS, Quirk.START_FROM_ZERO),
    # Without its stop, nothing says that the transaction which a message names has ended.
    *((late, lost) for late in (Quirk.STALE_ID, Quirk.SECOND_STOP) for lost in _LOST_STOPS),
)
"""Groups of mutually exclusive quirks: a station has at most one quirk of each group."""
