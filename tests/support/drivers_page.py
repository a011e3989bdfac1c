"""A newcomer who executes every example of the drivers' page of ``/docs``, and pastes only the ids that it asks for."""

import re
from uuid import uuid4

import aiohttp

from tests.support.waiting import until

ORDER = """
getReservation moveReservation startReservation getSession stateNeeds followPower meter stop getReadings getSignedValues
listBills getBill plugIn stop reserveWeekly cancelReservation cancelSeveral listReservations listSessions
getPoint getCalendar getQuote getPointSummary listNodes listTariffs getTariff
planTrip getTrip listTrips cancelTrip listWaiting getEntry leaveLine exportDriver exportDriverPage
getRoaming getStatement changeContact getContact whoAmI signIn signOut openInvitation criarPonto listarPontos reservar
""".split()  # noqa: SIM905 - shorter than one line for each
"""The operations after the first steps and a second reservation, so that each finds what it needs."""
ALWAYS_REFUSED = {"getEntry", "leaveLine", "openInvitation"}
"""Nobody waits, and no example can know an invitation's secret."""
_NEEDS = "**The example needs**"
_ONLY_AN_ID = re.compile(r"needs\*\* the `id` of an existing")


def operations_in(document):
    """Return the method, path and documentation of each operation by its id."""
    return {
        operation["operationId"]: (method.upper(), path, operation)
        for path, methods in document["paths"].items()
        for method, operation in methods.items()
    }


def example_body(operation):
    return operation.get("requestBody", {}).get("content", {}).get("application/json", {}).get("example")


def _kind_of(some_id):
    match = re.search(r"\.([rstb])\d+(-\d+)?$", some_id)
    return match and match[1]


class Page:
    """The page of an audience, as a caller with a token or without gets it."""

    def __init__(self, http, url, document):
        self._http = http
        self._url = url
        self.document = document
        self.operations = operations_in(document)
        self._ids = {}
        """The latest id that the node has given, for each kind of id."""

    @classmethod
    async def open(cls, http, url, audience="drivers"):
        async with http.get(f"{url}/docs/{audience}.json", raise_for_status=True) as response:
            return cls(http, url, await response.json())

    async def execute(self, name, path_values=None, **changes):
        """Send an example, and return the status and the body.

        ``path_values`` replace parameters of the example's path, and ``changes`` replace members of its body.
        """
        method, path, operation = self.operations[name]
        sent = {"path": {}, "query": {}, "header": {}}
        for parameter in operation["parameters"]:
            if "example" in parameter:
                example = parameter["example"]
                sent[parameter["in"]][parameter["name"]] = "true" if example is True else str(example)
        if (kind := _kind_of(sent["path"].get("id", ""))) in self._ids:
            assert _NEEDS in operation["description"], name
            sent["path"]["id"] = self._ids[kind]
        headers = {"Idempotency-Key": uuid4().hex} if sent["header"] else {}  # the page renews a key that was sent
        body = example_body(operation) | changes if changes else example_body(operation)
        url = self._url + path.format_map(sent["path"] | (path_values or {}))
        async with self._http.request(method, url, json=body, params=sent["query"], headers=headers) as response:
            answer = await (response.json() if response.content_type.endswith(("/json", "+json")) else response.read())
        if response.ok and isinstance(answer, dict):
            self._remember_ids(name, answer)
        return response.status, answer

    async def succeed(self, name):
        status, response = await self.execute(name)
        assert status < 300, (name, response)
        return response

    def _remember_ids(self, name, response):
        if name == "reserveWeekly":
            assert "urn:recarga:problem" not in str(response), response
            self._ids["r"] = re.search(r"[\w.-]+\.r\d+-\d+", str(response))[0]
        for item in (response, *(response["items"] if name == "listBills" else ())):
            if kind := _kind_of(item.get("id", "")):
                self._ids[kind] = item["id"]


async def take_first_steps(page):
    """Check that the first steps end with a bill above zero, unless the page says why not. Return whether they do."""
    promises_bill = "no bill" not in page.document["tags"][0]["description"]
    await page.succeed("listPoints")
    await page.succeed("reserve")
    session = await page.succeed("startReservation")

    async def has_charged():
        """Take as long as a person would: until the station has metered, or the example's energy is plausible."""
        reports_energy = "energy_wh" in example_body(page.operations["stop"][2])
        return (await page.succeed("meter" if reports_energy else "getSession"))["cost_minor"]

    async def is_billed():
        return (await page.succeed("listCharges"))["items"][0]["bill_id"]

    if promises_bill:
        await until(has_charged, every_s=0.2)
    await page.succeed("stop")
    if promises_bill:
        await until(is_billed, every_s=0.2)
    charge = (await page.succeed("listCharges"))["items"][0]
    assert (charge["session_id"], bool(charge["cost_minor"])) == (session["id"], promises_bill), charge
    return promises_bill


def _session(token):
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    return aiohttp.ClientSession(headers=headers, cookie_jar=aiohttp.DummyCookieJar())


async def create_point(url, operator_token):
    """Do what the page of a node without points asks for."""
    async with _session(operator_token) as http:
        await (await Page.open(http, url, "operators")).succeed("createPoint")


async def walk(url, token=None):
    """Execute every example, and check that each succeeds or says what it needs, apart from an id that was pasted.

    Returns the operations that were refused. ``getBill`` is among them exactly if the first steps end without a bill.
    """
    refused = set()
    async with _session(token) as http:
        page = await Page.open(http, url)
        assert set(page.operations) == {*ORDER, "listPoints", "reserve", "listCharges", "watchEvents"}
        assert "curl -N" in page.operations["watchEvents"][2]["description"]
        has_bill = await take_first_steps(page)
        await page.succeed("reserve")
        for name in ORDER:
            status, response = await page.execute(name)
            if status >= 300:
                description = page.operations[name][2]["description"]
                assert status < 500, (name, response)
                assert _NEEDS in description, (name, response)
                assert not _ONLY_AN_ID.search(description), (name, response)
                refused.add(name)
    assert ("getBill" not in refused) == has_bill
    return refused
