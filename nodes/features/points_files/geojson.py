"""Reads GeoJSON (RFC 7946): a FeatureCollection of Points. docs/reference/points_files.md lists the properties.

Other properties are ignored, as the RFC requires, and so are null values.
"""

from collections.abc import Callable
from dataclasses import replace

from nodes.features.points_files.context import Context, Notes
from nodes.features.points_files.draft import SAME_NAMES, Draft, watts
from nodes.features.points_files.free_text import connectors_in, is_no_value
from nodes.util.documents import Document, Path, Plain, Problem
from nodes.util.documents.problems import dotted, found
from nodes.util.documents.table_json import JsonTable
from nodes.util.documents.validation import mismatch, value_at

FEATURES_KEY = "features"
POWER_KEYS = ("max_power_w", "max_power_kw", "power_kw")
PRICE_KEYS = ("price_per_kwh_minor", "price_per_kwh")
PLACE_COLUMNS = {"latitude": "geometry.latitude", "longitude": "geometry.longitude"}
"""The columns that ``with_feature_columns`` makes of a geometry, by field."""


def with_feature_columns(features: JsonTable) -> JsonTable:
    """Return a table of features with a column for each property, and for the feature's id and coordinates."""
    properties = (feature.get("properties") for feature in features.objects)
    paths: dict[str, Path] = {"id": ("id",)} if "id" in features.header else {}
    paths |= {name: ("properties", name) for named in properties if isinstance(named, dict) for name in named}
    is_multi_point = all(value_at(feature, ("geometry", "type")) == "MultiPoint" for feature in features.objects)
    place: Path = ("geometry", "coordinates", 0) if is_multi_point else ("geometry", "coordinates")
    paths |= {PLACE_COLUMNS["latitude"]: (*place, 1), PLACE_COLUMNS["longitude"]: (*place, 0)}
    return replace(features, header=list(paths), nested=tuple(paths.values()))


def read_geojson(
    document: Document, defaults: dict[str, Plain], problems: list[Problem], context: Context | None = None
) -> list[Draft]:
    """Return a draft per feature; adds problems of invalid features."""
    notes = Notes() if context is None else context.notes
    root = document.data
    assert isinstance(root, dict)
    if root.get("type") != "FeatureCollection":
        message = f"expected 'FeatureCollection', found {found(root.get('type'))}"
        problems.append(document.problem(("type",), message))
    features = root.get(FEATURES_KEY)
    if not isinstance(features, list):
        problems.append(document.problem((FEATURES_KEY,), f"expected a list of features, found {found(features)}"))
        return []
    drafts = []
    for index, feature in enumerate(features):
        at = (FEATURES_KEY, index)
        if isinstance(feature, dict) and feature.get("type") == "Feature":
            drafts.append(_draft(document, at, feature, defaults, notes))
        elif isinstance(feature, dict):
            problems.append(document.problem((*at, "type"), f"expected 'Feature', found {found(feature.get('type'))}"))
        else:
            problems.append(document.problem(at, f"expected a feature, found {found(feature)}"))
    return drafts


def _draft(document: Document, at: Path, feature: dict[str, Plain], defaults: dict[str, Plain], notes: Notes) -> Draft:
    given = feature.get("properties")
    draft = Draft(document, (*at, "properties"))
    if not isinstance(given, dict):
        draft.fault("properties", draft.at, f"expected a mapping, found {found(given)}")
        given = {}
    properties: dict[str, Plain] = {name: value for name, value in given.items() if value is not None}
    for name in ("connector", "currency", *POWER_KEYS, *PRICE_KEYS):
        if name in properties and is_no_value(str(properties[name])):
            notes.add_unknown(dotted((*draft.at, name)))
            del properties[name]
    if properties.get("quantity", 1) != 1:
        notes.add("a feature is one point, unless another points file names quantity in columns", dotted(at))
    if "id" in properties or "id" not in feature:
        _copy(draft, properties, "id", draft.give_id)
    else:
        draft.give_id(feature["id"], (*at, "id"))
    for name in ("name", "currency", "terms", *SAME_NAMES):
        _copy(draft, properties, name)
    draft.drop_unknown_time_zone()
    names = connectors_in(str(properties.get("connector")))
    if names:
        draft.give("connector", names[0].value, (*draft.at, "connector"))
    else:
        _copy(draft, properties, "connector", draft.give_connector)
    _amount(draft, properties, defaults, POWER_KEYS, lambda kw, origin: draft.give("max_power_w", watts(kw), origin))
    currency = str(properties.get("currency", defaults.get("currency", "BRL"))).upper()
    _amount(
        draft,
        properties,
        defaults,
        PRICE_KEYS,
        lambda price, origin: draft.give_price(price, currency, origin),
    )
    if isinstance(tariff := properties.get("tariff"), str):
        draft.tariff_name = tariff
    elif isinstance(tariff, dict) and not any(key in properties for key in PRICE_KEYS):
        draft.give("tariff", tariff, (*draft.at, "tariff"))
    _location(draft, (*at, "geometry"), feature.get("geometry"), properties)
    return draft


def _copy(
    draft: Draft, properties: dict[str, Plain], name: str, give: Callable[[Plain, Path], None] | None = None
) -> None:
    if name in properties and give is not None:
        give(properties[name], (*draft.at, name))
    elif name in properties:
        draft.give(name, properties[name], (*draft.at, name))


def _amount(
    draft: Draft,
    properties: dict[str, Plain],
    defaults: dict[str, Plain],
    keys: tuple[str, ...],
    give: Callable[[float, Path], None],
) -> None:
    """Set a native field from whichever of ``keys`` is present. The first key is native; the others are converted."""
    key = _only_one(draft, properties, defaults, keys)
    if key is None:
        return
    origin = (*draft.at, key)
    value = properties[key]
    if key == keys[0]:
        draft.give(key, value, origin)
    elif isinstance(value, bool) or not isinstance(value, (int, float)):
        draft.fault(keys[0], origin, mismatch(["a number"], value))
    else:
        try:
            give(value, origin)
        except ValueError as error:
            draft.fault(keys[0], origin, str(error))


def _only_one(
    draft: Draft, properties: dict[str, Plain], defaults: dict[str, Plain], keys: tuple[str, ...]
) -> str | None:
    """Return the only one of ``keys`` that is present, or None.

    Several keys are a problem. So is no key, unless the field has a default.
    """
    given = [key for key in keys if key in properties]
    if len(given) > 1:
        draft.fault(keys[0], (*draft.at, given[1]), f"expected only one of {' and '.join(given)}")
    elif not given and keys[0] not in defaults:
        message = f"required, but missing; give one of {', '.join(keys)} here, or {keys[0]} in defaults"
        draft.lack(keys[0], (*draft.at, keys[0]), message)
    return given[0] if len(given) == 1 else None


def _location(draft: Draft, at: Path, geometry: Plain, properties: dict[str, Plain]) -> None:
    kind = geometry.get("type") if isinstance(geometry, dict) else geometry
    coordinates = geometry.get("coordinates") if isinstance(geometry, dict) else None
    if kind != "Point":
        draft.fault("location", (*at, "type"), f"expected the geometry 'Point', found {found(kind)}")
    elif not isinstance(coordinates, list) or len(coordinates) not in (2, 3):
        message = f"expected [longitude, latitude], found {found(coordinates)}"
        draft.fault("location", (*at, "coordinates"), message)
    else:
        lon, lat = coordinates[:2]
        draft.give("location", {"lat": lat, "lon": lon}, (*at, "coordinates"))
        draft.origins["location", "lon"] = (*at, "coordinates", 0)
        draft.origins["location", "lat"] = (*at, "coordinates", 1)
        if isinstance(lat, (int, float)) and isinstance(lon, (int, float)) and abs(lat) > 90 >= abs(lon):
            message = f"expected -90 to 90 degrees of latitude, found {lat}; GeoJSON writes [longitude, latitude]"
            draft.fault("location", (*at, "coordinates", 1), message)
        elif "address" in properties:
            draft.fields["location"] = {"lat": lat, "lon": lon, "address": properties["address"]}
            draft.origins["location", "address"] = (*draft.at, "address")
