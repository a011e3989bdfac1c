"""The order in which the API's examples work, and a walk over the examples of the operators' page of ``/docs``."""

import aiohttp

from tests.support.drivers_page import Page
from tests.support.waiting import until

ORDER = """
createPoint criarPonto listPoints getPointSummary getPoint changePoint getCalendar listarPontos reservar
reserve getReservation moveReservation relocateReservation startReservation getSession stateNeeds followPower meter stop plugIn stop cancelReservation cancelSeveral
getReadings getSignedValues listBills listCharges getBill correctBill listTotals getFigures
listReservations listSessions planTrip getTrip getDecision listTrips cancelTrip prepareStop getStop commitStop abortStop
listNodes ping removeNode getAttested searchHeldPoints getJournal getSnapshot
putStation listAllStationEvents listStationEvents listStationMessages getStationUptime getConfiguration changeConfiguration
getStation listStations commandStation assignUnassigned dismissUnassigned putCard listCards deleteCard deleteStation
listAlerts dismissAlert confirmClock testWebhooks putCompany getCompany
putSite getSite getSitePower getSiteCheck checkSite listSites pushSiteMeter putGridLimit deleteGridLimit
reserveWeekly listWaiting getEntry leaveLine listSiteReservations deleteSite
previewTariff putTariff getTariff listTariffs listVersions getQuote deleteTariff
putGroup getGroup listGroups addToGroup removeFromGroup deleteGroup
inviteDriver listDrivers openInvitation signOutDevice blockDriver takeNotices listNotices
changeContact getContact listContacts previewDriverImport exportDriver exportDriverPage eraseDriver getErasure
takeHomeMessage takePartnerMessage putPartner getPartner listPartners getRoaming getStatement listStatementBills disputeBill withdrawDispute endPartner
putLocation getLocation listLocations connectParty repeatRefused setHubClients renewCredentials
isAlive isReady getMetrics exportTable getRealUse getActivity registerLoadTest whoAmI signIn signOut
"""
"""All operations, so that each finds what it needs. Without the event stream, which doesn't end."""
REFUSED_TO_OPERATORS = {"assignUnassigned": 409, "signOutDevice": 404, "removeNode": 409}
"""No station has sent a report without a charge, no device is signed in, and a node that is up can't be removed."""


async def walk_operators_page(url: str) -> dict[str, int]:
    """Execute every example of the operators' page, and return the statuses of the refused ones by operation."""
    refused = {}
    async with aiohttp.ClientSession() as http:

        async def has_connected_station() -> bool:
            status, station = await (await Page.open(http, url, "operators")).execute("getStation")
            return status == 200 and station["connected"] and len(station["connectors"]) == 1

        await until(has_connected_station, every_s=0.5)  # `recarga up` attaches most stations after its last line
        page = await Page.open(http, url, "operators")
        drivers_page = await Page.open(http, url)
        names = [name for name in ORDER.split() if name in page.operations and name != "relocateReservation"]
        names.insert(names.index("putSite") + 1, "relocateReservation")  # which needs the site of both points
        for name in names:
            path_values = {}
            if name == "relocateReservation":
                path_values["id"] = (await drivers_page.execute("reserve", driver_id="visitor"))[1]["id"]
            if name == "exportTable":
                path_values["table"] = "node"
            status, _ = await page.execute(name, path_values)
            if status >= 300:
                refused[name] = status
                assert "**The example needs**" in page.operations[name][2]["description"], name
    return refused
