"""Bugs of shared power that only show with the quirks of real stations and cars."""

from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING, Any

from sim.studies.planted_bugs.planting import PlantedBug, Replacement, planted_bug

if TYPE_CHECKING:
    from nodes.domain.sites.allotment import ProfileForm
    from nodes.features.site_power.safety import Outcome
    from nodes.features.site_power.slot import Slot
    from nodes.features.site_power.station_link import StationLink
    from nodes.features.site_power.station_watch import StationWatch
    from nodes.features.site_power.usage import Reading
    from nodes.features.stations.profiles import Profiles

_PROFILES = "nodes.features.stations.profiles:Profiles"
_LINK = "nodes.features.site_power.station_link:StationLink"
_WATCH = "nodes.features.site_power.station_watch:StationWatch"


def _bug(address: str, *quirks: str, share: float = 1.0, **stations: Any) -> Callable[[Replacement], PlantedBug]:
    """Declare a bug that needs stations with these quirks.

    Most faults are switched off, because the audit judges such a bug only while the node reaches the stations for
    minutes.
    """
    calm = dict.fromkeys(
        ("breaks_per_hour", "offline_per_hour", "restarts_per_hour", "failures_per_hour", "clock_skew_s"), 0
    )
    return planted_bug(
        address,
        "P13",
        budget_seeds=100,
        needs_stations=True,
        settings={
            "virtual": {
                "meter_values_per_hour": 0,
                "grid_limits_per_hour": 0,
                "crash_at_commit_share": 0,
            },
            "random_faults": {"crash": {"per_hour": 0}},
        },
        stations=calm | {"quirks": list(quirks), "quirk_share": share} | stations,
    )


@_bug(f"{_PROFILES}.set_default", "own-limit", "rejects-profiles")
async def foreign_limit_cleared_first(
    original: Callable[..., Awaitable[Outcome]], profiles: Profiles, slot: Slot, power_w: int
) -> Outcome:
    """An installer's profile is cleared before the station has accepted the node's profile.

    Reported as ``limit-removed``.
    """
    if not slot.allotment.is_cleared and (link := profiles._link(slot.wiring.station_id or "")):
        await link.clear(link.criteria(0, "TxDefaultProfile"))
    return await original(profiles, slot, power_w)


@_bug(f"{_PROFILES}._forms", "only-relative")
def one_form_of_profile(
    original: Callable[..., list[ProfileForm]], profiles: Profiles, slot: Slot
) -> list[ProfileForm]:
    """A station that refuses the first form of charging profile is offered no other form.

    Reported as ``not-limited``.
    """
    return original(profiles, slot)[:1]


@_bug(f"{_LINK}.on_reading", "ignores-profiles", "no-register", share=0.6, energy_wh=9_000)
def readings_need_a_register(original: Callable[..., None], link: StationLink, reading: Reading) -> None:
    """Power and current without an energy register are ignored. Reported as ``overload-lasts`` or ``handed-on``."""
    if reading.energy_wh is not None:
        original(link, reading)


@_bug(f"{_PROFILES}.ask_power", "ignores-profiles", "rare-readings", share=0.6, energy_wh=9_000)
async def readings_not_asked_for(original: Any, profiles: Profiles, slot: Slot) -> bool:
    """A station that seldom reports readings isn't asked for the current power.

    Reported as ``overload-lasts`` or ``handed-on``.
    """
    del original, profiles, slot
    return False


@_bug(
    f"{_LINK}._wait_for_meter",
    "ignores-profiles",
    share=0.4,
    energy_wh=20_000,
    stay_s=3_600,
    pause_s={"uniform": [240, 3_000]},
)
async def handed_on_by_the_timer(original: Any, link: StationLink, lowered: Any) -> None:
    """Power freed by a lower limit goes to other points after a minute, whatever the meter shows.

    Reported as ``handed-on``.
    """
    del original, link, lowered


@_bug(f"{_WATCH}._hindrance", "starts-with-energy")
def zero_limit_hinders_in_silence(original: Any, watch: StationWatch) -> None:
    """A station that begins no charge under a limit of 0 causes no alert. Reported as ``standstill``."""
    del original, watch


@_bug(f"{_LINK}._on_refusal", "only-defaults")
def no_grants_as_defaults(original: Callable[..., None], link: StationLink) -> None:
    """A station that takes no ``TxProfile`` gets no power at all. Reported as ``power-withheld``."""
    original(link)
    link.slot.learn(takes_tx_profile=True)
