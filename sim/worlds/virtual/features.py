"""The list of the features of a virtual run."""

from sim.city.city import City
from sim.scenario.schema import Scenario
from sim.worlds.virtual.billing import BillingOperator
from sim.worlds.virtual.feature import VirtualFeature
from sim.worlds.virtual.ocpi.world import OutsideParties
from sim.worlds.virtual.partners.operators import PartnerOperators
from sim.worlds.virtual.received import ReceivedLog
from sim.worlds.virtual.stations.feature import VirtualStations
from sim.worlds.virtual.world import VirtualWorld


def features_of(scenario: Scenario, city: City, world: VirtualWorld, received: ReceivedLog) -> list[VirtualFeature]:
    """Build the features that a scenario asks for. Call before the world starts.

    The order of the list decides what a seed does. So does the feature of stations, which is in the list even if the
    scenario has no station: a saved run would not replay without that feature's step at the end of the load.
    """
    parties = OutsideParties(scenario, city, world) if scenario.network.parties else None
    stations = VirtualStations(scenario, city, world, parties)
    partners = None if city.companies is None else PartnerOperators(scenario, city.companies, world, stations)
    billing = BillingOperator(scenario, city, world, received) if scenario.virtual.billing_acts_per_hour else None
    return [feature for feature in (billing, partners, parties, stations) if feature is not None]
