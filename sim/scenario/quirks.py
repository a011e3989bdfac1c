"""Names of the quirks of real stations' firmware, for scenarios and ``recarga charger``. ``sim.charger`` plays them."""

from collections.abc import Iterable
from enum import StrEnum


class Quirk(StrEnum):
    """A way in which a station's firmware deviates from OCPP (docs/simulated_charger.md)."""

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

    @property
    def needs_ocpp16(self) -> bool:
        """Whether only OCPP 1.6 has it: in 2.0.1 a station chooses the ids of its transactions anyway."""
        return self in _IDS or self is Quirk.REFUSED_WITHOUT_ID

    @property
    def resists_stop(self) -> bool:
        """Whether the station goes on charging when it is asked to stop."""
        return self in _STOPS

    @property
    def counts_from_zero(self) -> bool:
        """Whether some of the station's readings count from the beginning of the charge."""
        return self in _SCALES

    def excluded_by(self, others: Iterable["Quirk"]) -> "Quirk | None":
        """Return the first of other quirks with which no station has this one."""
        rivals = {each for group in _EXCLUSIVE if self in group for each in group} - {self}
        return next((each for each in others if each in rivals), None)


_SCALES = Quirk.SAMPLES_FROM_ZERO, Quirk.START_FROM_ZERO
_IDS = Quirk.ID_MAX, Quirk.ID_MINUS_ONE, Quirk.ID_ZERO, Quirk.ID_COUNTER, Quirk.ID_TRUNCATED
_STOPS = Quirk.REJECTS_STOP, Quirk.FAILS_STOP, Quirk.IGNORES_STOP, Quirk.STOP_TIMES_OUT
_EXCLUSIVE = (
    _SCALES,
    _STOPS,
    (Quirk.ONLY_AMPERES, Quirk.ONLY_WATTS),
    (Quirk.REJECTS_PROFILES, Quirk.IGNORES_PROFILES, Quirk.LOSES_PROFILES, Quirk.IGNORES_AFTER_PAUSE),
    # Without its real id, a second stop can't be told from that of the running charge.
    (*_IDS, Quirk.SECOND_STOP),
    # Nor can the stops of two connectors be told apart, if they have neither their ids nor their registers.
    (*_IDS, Quirk.START_FROM_ZERO),
    # Without its stop, nothing says that the transaction which a message names has ended.
    *(
        (late, lost)
        for late in (Quirk.STALE_ID, Quirk.SECOND_STOP)
        for lost in (Quirk.HANGS_UP, Quirk.NO_STOP, Quirk.FORGETS_CHARGE)
    ),
)
"""Groups of which a station has one quirk at most."""
