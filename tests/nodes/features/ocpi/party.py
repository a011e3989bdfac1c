"""An outside platform that keeps what it is sent."""

import asyncio
from base64 import b64encode
from urllib.parse import parse_qsl, unquote, urlsplit

import orjson

from nodes.ports import WebResponse

MODULES = {"tokens": "SENDER", "credentials": "SENDER"} | dict.fromkeys(
    ("locations", "tariffs", "sessions", "cdrs"), "RECEIVER"
)
NOW = "2026-05-04T07:00:00Z"


def authorization(secret):
    return {"Authorization": f"Token {b64encode(secret.encode()).decode()}"}


def envelope(data=None, code=1000, status=200, **more):
    return WebResponse(status, orjson.dumps({"status_code": code, "data": data, **more}))


class Platform:
    """``failures``: by module, the response in place of success. ``answers``: by card, what it says when asked."""

    def __init__(self, name, owner, role="EMSP", version="2.2.1"):
        self.name = name
        self.base = f"https://{name}.example"
        self.owner = owner
        self.role = role
        self.version = version
        self.modules = dict(MODULES)
        """Its side of each."""
        self.secret = None
        """With which it calls the node."""
        self.objects = {"locations": {}, "tariffs": {}, "sessions": {}}
        self.cdrs = []
        self.results = []
        self.called = []
        """The module of each call."""
        self.asked = []
        self.responses = {}
        self.listed = []
        """Its list of tokens, in pages of two."""
        self.pulls = []
        """The query of each request for that."""
        self.failures = {}
        self.takes_s = 0
        self.other_providers = []
        self.requests = []
        self.intercept = lambda _asked: None
        """Returns the response to a request in place of the usual one."""

    def credentials(self):
        country_code, party_id = self.owner.split("-")
        role = {"role": self.role, "country_code": country_code, "party_id": party_id}
        others = [{"role": "EMSP", "country_code": other[:2], "party_id": other[3:]} for other in self.other_providers]
        roles = [part | {"business_details": {"name": self.name.title()}} for part in (role, *others)]
        return {"token": f"secret-of-{self.name}", "url": f"{self.base}/versions", "roles": roles}

    def token(self, uid, whitelist="ALWAYS", owner=None, **more):
        country_code, party_id = (owner or self.owner).split("-")
        names = {"country_code": country_code, "party_id": party_id, "uid": uid, "contract_id": f"C-{uid}"}
        usual = {"type": "RFID", "issuer": self.name, "valid": True, "whitelist": whitelist, "last_updated": NOW}
        return names | usual | more

    @property
    def sessions(self):
        return list(self.objects["sessions"].values())

    async def serve(self, asked):
        _, module, *ids = map(unquote, urlsplit(asked.url).path.split("/"))
        self.called.append(module)
        self.requests.append(asked)
        if module == "tokens" and ids:
            self.asked.append(ids[0])
        elif module == "tokens":
            self.pulls.append(dict(parse_qsl(urlsplit(asked.url).query)))
        await asyncio.sleep(min(self.takes_s, asked.timeout_s))
        if self.takes_s >= asked.timeout_s:
            return WebResponse(error="no response")
        if asked.headers["Authorization"] != authorization(f"secret-of-{self.name}")["Authorization"]:
            return envelope(code=2000, status=401)
        failure = self.failures.get(module) or self.intercept(asked)
        return failure or self._respond(module, ids, orjson.loads(asked.body or "null"))

    def _respond(self, module, ids, body):
        match module:
            case "versions":
                return envelope([{"version": self.version, "url": f"{self.base}/details"}])
            case "details":
                sides = self.modules.items()
                endpoints = [{"identifier": name, "role": role, "url": f"{self.base}/{name}"} for name, role in sides]
                return envelope({"version": self.version, "endpoints": endpoints})
            case "credentials":
                self.secret = body["token"]
                return envelope(self.credentials())
            case "tokens" if not ids:
                return envelope(self.listed[int(self.pulls[-1]["offset"]) :][:2])
            case "tokens" if ids[0] not in self.responses:
                return envelope(code=2004, status=404)
            case "tokens":
                response = {
                    "allowed": "ALLOWED",
                    "token": self.token(ids[0], "NEVER"),
                    "authorization_reference": "ref",
                }
                return envelope(response | self.responses[ids[0]])
            case "cdrs":
                self.cdrs.append(body)
            case "results":
                self.results.append(body["result"])
            case "tariffs" if body is None:
                del self.objects[module][ids[2]]
            case "locations" if ids[3:]:
                evses = self.objects[module][ids[2]]["evses"]
                evses[:] = [body if evse["uid"] == ids[3] else evse for evse in evses]
            case _:
                self.objects[module][ids[2]] = body
        return envelope()
