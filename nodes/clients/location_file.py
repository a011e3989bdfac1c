"""Turns a file of OCPI Locations into bodies of ``PUT /v1/locations/{id}``.

The file may have any shape that ``nodes/features/points_files/ocpi.py`` reads. Each EVSE is matched with the point that this module
creates for the EVSE.
"""

import re
from collections.abc import Iterator
from typing import Any

from pydantic import BaseModel

from nodes.clients.objects import Point
from nodes.domain.ids import point_id, slug_from
from nodes.domain.json_object import Json
from nodes.features.ocpi.schemas import EvseBody, OcpiLocationBody
from nodes.util.documents import Document, Path, Problem, check
from nodes.util.documents.validation import value_at

_NOT_IN_SERVICE = ("REMOVED", "PLANNED")
_LOCATION_ID = re.compile("[ -~]{1,36}")
_DEGREES = re.compile(r"-?[0-9]{1,3}(\.[0-9]+)?")
_WHOLE_NUMBER = re.compile(r"[0-9]{1,9}(\.0+)?")
_NAMES_OF_2_1_1 = {"voltage": "max_voltage", "amperage": "max_amperage"}
_DISPENSABLE = ("evse_id", "max_electric_power", "website", "terms_and_conditions")
"""Optional members that are left out if the value is invalid. The node generates a missing ``evse_id``."""


class LocationFile:
    """The locations that a file would publish at a node, with the file's errors and warnings.

    ``points`` are the node's points, and ``published`` are the locations that the node publishes already.
    """

    def __init__(self, document: Document, node_id: str, points: list[Point], published: list[Json]) -> None:
        self.bodies: dict[str, Json] = {}
        """The request bodies, by location id."""
        self.errors: list[Problem] = []
        self.warnings: list[Problem] = []
        self.unknown_members: set[str] = set()
        self._document = document
        self._node_id = node_id
        self._zones = {point.id: point.local_zone for point in points}
        self._published = {location["id"].upper(): location for location in published}
        self._holders: dict[str, str] = {}
        """The EVSE and location that use each unique name (see ``_unique_names``), as a text for messages."""
        self._read()

    def _read(self) -> None:
        locations = self._locations()
        for key, location in self._published.items():
            for evse in location["definition"]["evses"]:
                # Within a location that is replaced, an EVSE may pass its ``evse_id`` on.
                kept = evse | {"evse_id": None} if key in locations else evse
                self._claim(key, kept, ())
            for evse in location["published"]["evses"]:  # removed ones keep their ``uid``
                self._claim(key, {"uid": evse["uid"]}, ())
        for at, fields in locations.values():
            self._read_location(at, fields)
        if not self.bodies and not self.errors:
            self._refuse((), f"no EVSE is a point of {self._node_id}; start the node with this file as --points")

    def _locations(self) -> dict[str, tuple[Path, Json]]:
        """Return the repaired Locations, each with its path in the file, by id in upper case."""
        root = self._document.data
        wrappers = [key for key in ("locations", "data") if isinstance(root, dict) and key in root]
        base = tuple(wrappers[:1])
        locations: dict[str, tuple[Path, Json]] = {}
        for at, fields in self._mappings(base, _repaired(value_at(root, base))):
            location_id = fields.get("id")
            if not isinstance(location_id, str) or not _LOCATION_ID.fullmatch(location_id):
                self._refuse((*at, "id"), "expected an id of 1 to 36 ASCII characters")
            elif location_id.upper() in locations:
                self._refuse((*at, "id"), "an earlier Location has this id")
            else:
                locations[location_id.upper()] = at, fields
        return locations

    def _mappings(self, at: Path, given: Any) -> Iterator[tuple[Path, Json]]:
        """Yield the mappings of a list, or a single mapping, each with its path in the file."""
        if isinstance(given, dict):
            yield at, given
        elif isinstance(given, list):
            for index, item in enumerate(given):
                yield from self._mappings((*at, index), item)
        else:
            self._refuse(at, "expected a mapping")

    def _read_location(self, at: Path, fields: Json) -> None:
        location_id = fields.pop("id")
        key = location_id.upper()
        evses: dict[str, Json] = {}
        for evse_at, evse in self._mappings((*at, "evses"), fields.get("evses", [])):
            if evse.get("status") in _NOT_IN_SERVICE or not self._match_point(evse_at, evse):
                continue
            if evse["point_id"] in evses:
                self._refuse(evse_at, f"an earlier EVSE is the point {evse['point_id']} too")
            elif self._conform(EvseBody, evse, evse_at):
                self._claim(key, evse, evse_at)
            evses[evse["point_id"]] = evse
        if not evses and key not in self._published:
            return
        fields["evses"] = []
        self._conform(OcpiLocationBody, fields, at)
        if "time_zone" not in fields and not any(map(self._zones.get, evses)):
            self._refuse((*at, "time_zone"), "required, because none of the points has a time zone")
        self.bodies[location_id] = fields | {"evses": list(evses.values())}

    def _match_point(self, at: Path, evse: Json) -> bool:
        """Set an EVSE's ``point_id``, and return whether the node has the point."""
        uid = evse.setdefault("uid", evse.get("evse_id"))
        if uid is None:
            self._refuse((*at, "uid"), "required, but missing")
            return False
        evse["point_id"] = point_id(self._node_id, slug_from(str(uid)))
        if evse["point_id"] not in self._zones:
            self._leave_out(at, f"there is no point {evse['point_id']}")
            return False
        return True

    def _conform(self, model: type[BaseModel], fields: Json, at: Path) -> bool:
        """Remove the members that a model doesn't know or can do without. Returns whether the rest is valid."""
        findings = check(model, fields)
        if not isinstance(findings, list):
            return True
        removable = [
            finding for finding in findings if finding.on_key or (finding.path and finding.path[-1] in _DISPENSABLE)
        ]
        if not removable:
            self.errors += self._document.problems(at, findings)
            return False
        for finding in removable:
            parent: Any = value_at(fields, finding.path[:-1])
            name = str(finding.path[-1])
            del parent[name]
            if finding.on_key:
                self.unknown_members.add(name)
            else:
                self._leave_out((*at, *finding.path), finding.message)
        return self._conform(model, fields, at)  # a check names only the first unknown members

    def _claim(self, location_key: str, evse: Json, at: Path) -> None:
        """Record an EVSE's point and ids as taken. Adds an error if another EVSE has the same point or id."""
        claimant = f"the EVSE {evse['uid']} of {location_key}"
        for name in _unique_names(evse):
            holder = self._holders.setdefault(name, claimant)
            if holder != claimant:
                self._refuse(at, f"{holder} has the {name} already")
                return

    def _refuse(self, at: Path, message: str) -> None:
        self.errors.append(self._document.problem(at, message))

    def _leave_out(self, at: Path, reason: str) -> None:
        self.warnings.append(self._document.problem(at, f"left out: {reason}"))


def _unique_names(evse: Json) -> Iterator[str]:
    if "point_id" in evse:
        yield f"point {evse['point_id']}"
    yield f"uid {evse['uid'].upper()}"
    if evse_id := evse.get("evse_id"):
        yield f"evse_id {evse_id.upper().replace('*', '')}"


def _repaired(value: Any, name: str = "") -> Any:
    """Return the value of a member without nulls, empty texts and line breaks, and in the form that OCPI asks for."""
    if isinstance(value, dict):
        members = {_NAMES_OF_2_1_1.get(key, key): _repaired(member, key) for key, member in value.items()}
        return {key: member for key, member in members.items() if member not in (None, "", {})}
    if isinstance(value, list):
        return [_repaired(item) for item in value]
    if name in ("latitude", "longitude") and _DEGREES.fullmatch(str(value)):
        return f"{float(value):.6f}"
    if name in ("id", "uid", "postal_code") and type(value) is int:
        return str(value)
    if name.endswith(("voltage", "amperage", "electric_power")) and _WHOLE_NUMBER.fullmatch(str(value)):
        return int(float(value))
    if not isinstance(value, str):
        return value
    one_line = " ".join(value.split())
    return one_line.lower() if name == "language" else one_line
