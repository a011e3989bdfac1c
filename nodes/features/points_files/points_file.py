"""Reads a points file in any format and returns entries that a node can import."""

import hashlib
import os
import re
from collections.abc import Collection, Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import datetime
from pathlib import Path as FilePath

import orjson

from nodes.domain.amounts import NO_CURRENCY, why_no_currency
from nodes.domain.fields import NAME_CHARS_MAX
from nodes.domain.point import Connector, PointSpec
from nodes.features.points_files.columns import is_required, option_of
from nodes.features.points_files.context import UNUSABLE, Context
from nodes.features.points_files.draft import DEFAULTS_KEY, USUAL_POWER_W_MIN, Draft, connector_from, defaults_of
from nodes.features.points_files.geojson import FEATURES_KEY, read_geojson
from nodes.features.points_files.made_up_ids import separate_ids
from nodes.features.points_files.native import POINTS_KEY, SITES_KEY, EntryModel, read_native
from nodes.features.points_files.ocpi import LOCATION_KEYS, is_location, read_ocpi
from nodes.features.points_files.open_charge_map import is_open_charge_map, read_open_charge_map
from nodes.features.points_files.openstreetmap import is_openstreetmap, read_openstreetmap
from nodes.features.points_files.own_table import read_own_table
from nodes.features.points_files.registers import read_register
from nodes.features.points_files.site_entries import SiteEntry, read_sites
from nodes.features.points_files.source import DEFAULTS_ADVICE, FILE_KEY, NEAR_ADVICE, Source, open_points_file
from nodes.features.points_files.stations import usual_power_w
from nodes.features.points_files.table_document import TableDocument
from nodes.features.points_files.tariff_entries import CatalogEntries, TariffsReader
from nodes.responses.record_json import spec_json
from nodes.util.documents import Document, DocumentError, Plain, Problem, check
from nodes.util.documents.opened_files import recorded_files
from nodes.util.documents.problems import found, suggestion
from nodes.util.documents.table_json import lists_in
from nodes.util.documents.validation import split_field
from nodes.util.names import named

POINTS_MAX = 20_000  # twice what a node was measured with
_COLUMNS_ADVICE = "name the columns in another points file: {{file: {file}, columns: {{name: …, power_kw: …}}}}"
_SKIP_ADVICE = "another points file can leave such rows out: {{file: {file}, invalid_rows: skip}}"
_LIST_INDEX = re.compile(r"\[\d+]")
DIGEST_CHARS = 16  # 64 bits: among 20,000 entries, one mistaken match in 10^11 files


@dataclass(frozen=True, slots=True)
class PointEntry:
    """A point of a points file."""

    slug: str
    """The part of the point's id after the dot."""
    spec: PointSpec
    """The point's description, with ``file_digest`` set."""
    digest: str
    """A digest of the entry's meaning: independent of format, order and units."""
    former: PointSpec | None = None
    """The point's description as read by earlier versions, if different."""
    without_currency: Draft | None = field(default=None, compare=False, repr=False)
    """The entry's draft if the file gives it no currency. ``spec`` is then in BRL, until ``with_currencies`` decides."""
    unknown_currency: Problem | None = field(default=None, compare=False, repr=False)
    """The problem if the currency isn't in ISO 4217. A node accepts such a code only for a point that has it stored."""


@dataclass(frozen=True, slots=True)
class PointsFile:
    """The contents of a points file."""

    entries: list[PointEntry]
    format: str
    """The name of the file's format, such as ``OCPI``."""
    warnings: list[str] = field(default_factory=list)
    """Warnings about rounded, assumed or omitted values, and about probable mistakes."""
    columns: dict[str, str] = field(default_factory=dict)
    """The source column of each field of a point. Only for a table."""
    ignored_columns: list[str] = field(default_factory=list)
    """The columns that no field was taken from. Only for a table."""
    sites: list[SiteEntry] = field(default_factory=list)
    catalog: CatalogEntries = field(default_factory=CatalogEntries)
    """The file's tariffs and groups."""
    company: str | None = None


def read_points(path: str | os.PathLike[str]) -> list[PointEntry]:
    """Return the points of a file, in its order; at most 20,000.

    The content tells the format. Raises ``DocumentError`` with all problems of the file. ``read_points_file`` also returns
    warnings.
    """
    return read_points_file(path).entries


def read_points_file(path: str | os.PathLike[str], *, at: datetime | None = None, assumes: bool = False) -> PointsFile:
    """Return the points of a file, with warnings and details of how the file was read.

    ``at`` is the time at which tariffs must be valid, now by default. With ``assumes``, usual values stand in for a
    power or a price that a public register lacks; otherwise that is an error. Raises ``DocumentError`` with all
    problems of the file.
    """
    return _read(open_points_file(path), Context(assumes=assumes) if at is None else Context(at, assumes))


def files_of(path: str | os.PathLike[str]) -> list[str]:
    """Return the path of a points file, and of each file that it names, as far as the files can be read."""
    with recorded_files() as files, suppress(DocumentError):
        read_points_file(path, assumes=True)
    return files


def points_of(document: Document) -> list[PointEntry]:
    """Return the points of a parsed file."""
    return points_file_of(document).entries


def points_file_of(document: Document) -> PointsFile:
    """Return what a parsed file holds."""
    return _read(Source(document), Context())


def _read(source: Source, context: Context) -> PointsFile:
    document = source.document
    problems = list[Problem]()
    defaults = defaults_of(document, problems) | source.defaults(problems)
    currency = str(defaults.get("currency", context.currency)).upper()
    context = replace(context, near=source.near, currency=currency, is_currency_given="currency" in defaults)
    own = _own_document(source)
    tariffs = TariffsReader(document, own, defaults, problems, context)
    kind, found_drafts = _drafts(source, defaults, problems, context)
    drafts = []
    count = 0
    for draft in found_drafts:
        location = draft.fields.get("location")
        if not isinstance(location, dict) or context.is_near(location.get("lat"), location.get("lon")):
            count += 1
            if count <= POINTS_MAX:
                drafts.append(draft)
    if count > POINTS_MAX:
        advice = NEAR_ADVICE.format(file=FilePath(document.path).name)
        message = f"expected at most {POINTS_MAX:,} points, found {count:,}; a node owns no more, so divide the file, or {advice}"
        raise document.error((), message)
    separate_ids(drafts, context.notes)
    lacking: dict[str, list[Draft]] = {}
    for draft in drafts:
        tariffs.give(draft, defaults)
        draft.fill(defaults)
    found_ids = {str(draft.fields.get("id")) for draft in drafts}
    drafts = [draft for draft in _without_repeats(drafts, context) if _complete(draft, lacking, context)]
    drafts = _without_few_lacking(drafts, lacking, context)
    entries = _entries(drafts, tariffs, problems, context)
    catalog = tariffs.finish()
    problems += _duplicates(drafts)
    _add_way_on(problems, source, kind, has_valid_entries=bool(entries))
    problems += _lacking_problems(lacking)
    if problems and (lacking or not drafts):  # an ignored column may be why a field is missing
        problems += (document.problem((), note) for note in source.column_notes)
    company = _company(own, problems)
    if problems:
        raise DocumentError(problems)
    context.notes.forget_values(found_ids - {entry.slug for entry in entries})
    reasons = context.notes.texts() + ([] if source.near is None else ["check near"])
    if not entries and (reasons or isinstance(document, TableDocument)):  # an empty list says that there are none
        raise document.error((), "; ".join(["expected a charging point, found none", *reasons]))
    with_unit = {(draft.fields.get("id"), name) for draft in drafts for name in draft.with_unit}
    bare_powers_w = {entry.slug: entry.spec.max_power_w for entry in entries if (entry.slug, "power") not in with_unit}
    unusual = (
        power_warning(bare_powers_w),
        _connector_warning(entries, bare_powers_w),
        _price_warning(entry for entry in entries if (entry.slug, "price") not in with_unit),
    )
    of_table = document.table.warnings if isinstance(document, TableDocument) else ()
    warnings = [*of_table, *source.column_notes, *context.notes.texts(), *(warning for warning in unusual if warning)]
    has_sites = own is not None and isinstance(own.data, dict) and SITES_KEY in own.data
    sites = read_sites(own, tariffs.sites, {entry.slug for entry in entries}, warnings) if own and has_sites else []
    return PointsFile(entries, kind, warnings, source.column_names(), source.ignored_columns(), sites, catalog, company)


def _add_way_on(problems: list[Problem], source: Source, kind: str, *, has_valid_entries: bool) -> None:
    """Add advice to the first problem of a table, of GeoJSON or of a JSON list, for users who can't edit the file."""
    document = source.document
    first = min((problem for problem in problems if problem.file == document.path), default=None)
    if first is None:
        return
    if has_valid_entries and kind in ("table", "GeoJSON"):
        advice = _SKIP_ADVICE
    elif kind == "GeoJSON" and any(".properties" in problem.path for problem in problems):
        advice = f"if the properties have other names, {_COLUMNS_ADVICE}"
    elif not has_valid_entries and first.path.endswith(".evses") and _is_json(document):
        advice = f"if the list is not OCPI's, {_COLUMNS_ADVICE}"
    else:
        return
    message = f"{first.message}; {advice.format(file=FilePath(document.path).name)}"
    problems[problems.index(first)] = replace(first, message=message + _null_advice(source, first))


def _null_advice(source: Source, problem: Problem) -> str:
    """Return the advice to ignore a problem's column, if the column is guessed and optional; else an empty text."""
    for name, column in source.columns.items():
        # In JSON, the paths of a column's cells differ in the index of the row.
        first_cell = source.document.problem((1, column.index), "")
        is_in_column = _LIST_INDEX.sub("", first_cell.path) == _LIST_INDEX.sub("", problem.path)
        if is_in_column and column.is_guessed and not is_required(name, source.columns):
            return f", or ignore the column with columns: {{{option_of(name)}: null}}"
    return ""


def _table_advice(document: Document) -> str:
    """Return the advice to read a JSON file's list as a table. YAML can't be read so, and gets no advice."""
    if not _is_json(document):
        return ""
    return f"; or read its list as a table: {_COLUMNS_ADVICE.format(file=FilePath(document.path).name)}"


def _is_json(document: Document) -> bool:
    return FilePath(document.path).suffix.lower() not in (".yaml", ".yml")


def _own_document(source: Source) -> Document | None:
    """Return the document with sites, tariffs and groups: a file that names another file, or a native file."""
    for document, key in ((source.adds, FILE_KEY), (source.document, POINTS_KEY)):
        root = None if document is None or isinstance(document, TableDocument) else document.data
        if isinstance(root, dict) and key in root:
            return document
    return None


def _company(own: Document | None, problems: list[Problem]) -> str | None:
    """Return the company's name, if the file has one."""
    if own is None or not isinstance(own.data, dict) or (name := own.data.get("company")) is None:
        return None
    if isinstance(name, str) and 0 < len(name.strip()) <= NAME_CHARS_MAX and name.strip().isprintable():
        return name.strip()
    message = f"expected a name of up to {NAME_CHARS_MAX} characters in one line, found {found(name)}"
    problems.append(own.problem(("company",), message))
    return None


_RARE_SHARE = 0.1
_ASSUMED = {
    "max_power_w": "the power isn't given, and assumed by the connector",
    "price_per_kwh_minor": "the price isn't given, and assumed to be 0",
}


def _complete(draft: Draft, lacking: dict[str, list[Draft]], context: Context) -> bool:
    """Fill in what neither the file nor its defaults have, and collect the drafts that still lack something.

    Returns whether the point is kept. A point from a public register is dropped if it has no connector.
    """
    given = draft.fields.get("connector")
    if isinstance(given, str) and (known := connector_from(given)) is not None:
        draft.fields["connector"] = known.value
    name = str(draft.fields.get("id"))
    if draft.is_public and given is None:
        advice = DEFAULTS_ADVICE.format(file=FilePath(draft.document.path).name, key="connector")
        context.notes.add(f"points without a connector are left out; {advice}", name)
        return False
    if draft.usual is None and not draft.missing:
        return True
    for key, value in (draft.usual or {}).items():
        draft.fields.setdefault(key, value)
    assumed: dict[str, Plain] = {}
    if context.assumes:
        assumed = {"price_per_kwh_minor": 0, "max_power_w": usual_power_w(draft.fields.get("connector"))}
    for key in ("connector", "max_power_w", "price_per_kwh_minor"):
        if key in draft.fields or key in draft.faulty:
            continue
        if (value := assumed.get(key)) is not None:
            draft.fields[key] = value
            context.notes.add_about_value(_ASSUMED[key], name)
        elif key in draft.missing:
            draft.problems.append(draft.missing[key])
            draft.faulty.add(key)
        elif draft.usual is not None:
            lacking.setdefault(key, []).append(draft)
            draft.faulty.add(key)
    if context.assumes and draft.fields.get("price_per_kwh_minor") == 0:
        draft.fields.setdefault("currency", NO_CURRENCY)
    return True


def _without_few_lacking(drafts: list[Draft], lacking: dict[str, list[Draft]], context: Context) -> list[Draft]:
    """Leave out a public register's entries that lack a field which nearly all other entries have.

    These entries are also removed from ``lacking``. If many entries lack a field, the user has to add it.
    """
    left_out = set[int]()
    for key, those in list(lacking.items()):
        entries = len({draft.at for draft in those})  # a station may have many points
        is_rare = len(those) < len(drafts) and entries <= max(1, len(drafts) * _RARE_SHARE)
        if is_rare and those[0].is_public:
            for draft in lacking.pop(key):
                context.notes.add(
                    f"points without {key} are left out; defaults can give it", str(draft.fields.get("id"))
                )
                left_out.add(id(draft))
    return [draft for draft in drafts if id(draft) not in left_out]


def _entries(
    drafts: list[Draft], tariffs: TariffsReader, problems: list[Problem], context: Context
) -> list[PointEntry]:
    """Return the entries of the valid drafts, and add the problems of the other drafts.

    A faulty entry of a public register is only left out, unless no entry remains. Faults in the user's defaults are
    always problems.
    """
    entries = []
    unusable = list[Problem]()
    for draft in drafts:
        own = list[Problem]()
        entry = _entry(draft, tariffs, own)
        if own and draft.is_public and not any(problem.path.startswith(DEFAULTS_KEY) for problem in own):
            context.notes.add(UNUSABLE, f"line {own[0].line}: {own[0].message}")
            unusable += own
            continue
        problems += own
        if entry is not None:
            entries.append(entry)
            _note_currency(draft, entry, context)
    if not entries:
        problems += unusable
    return entries


def _note_currency(draft: Draft, entry: PointEntry, context: Context) -> None:
    """Add a note if a price has the default currency.

    The default is Brazil's currency, so points in Brazil get the note only if they come from a table or register.
    """
    spec = entry.spec
    if "currency" in draft.fields or not spec.price_per_kwh_minor:
        return
    if draft.usual is not None:
        advice = DEFAULTS_ADVICE.format(file=FilePath(draft.document.path).name, key="currency")
        advice = advice if draft.is_public else f"add a column currency, or {advice}"
    elif spec.location.is_surely_in_brazil:
        return
    else:
        advice = "add currency to defaults"
    note = f"the currency of prices isn't given: simulations assume {spec.currency}, and a node may ask for it"
    context.notes.add(f"{note}; {advice}", entry.slug)


def _lacking_problems(lacking: dict[str, list[Draft]]) -> Iterable[Problem]:
    """Yield a single problem for each field that is missing in a register, however many entries lack the field."""
    for name, drafts in lacking.items():
        names = named(str(draft.fields.get("id", "no id")) for draft in drafts)
        document = drafts[0].document
        advice = DEFAULTS_ADVICE.format(file=FilePath(document.path).name, key=name)
        yield document.problem(drafts[0].at, f"{name} is missing ({names}); {advice}")


def power_warning(powers_w: Mapping[str, int]) -> str | None:
    """Return a warning if points, by name, have less than 1 kW, which is valid but unusual; else None."""
    low = {name: power_w for name, power_w in powers_w.items() if power_w < USUAL_POWER_W_MIN}
    if not low:
        return None
    names = named(f"{name}: {power_w} W" for name, power_w in low.items())
    power_w = next(iter(low.values()))
    return f"max_power_w is below 1 kW ({names}); the unit is watts: {power_w} kW is {power_w * 1000}"


_AC_CONNECTORS = (Connector.IEC_62196_T1, Connector.IEC_62196_T2, Connector.GBT_AC)
_AC_POWER_W_MAX = 50_000
"""Highest plausible power of an AC connector. Three phases with 63 A give 43 kW, and some files say 44 or 50."""
_DC_POWER_W_MAX = 1_000_000


def _connector_warning(entries: Iterable[PointEntry], without_unit: Collection[str]) -> str | None:
    """Return a warning if points have more power than their connector can carry.

    The warning doubts the unit only for the points in ``without_unit``, whose power is a plain number.
    """
    high = {}
    for entry in entries:
        power_w = entry.spec.max_power_w
        connector = entry.spec.connector
        most_w = _AC_POWER_W_MAX if connector in _AC_CONNECTORS else _DC_POWER_W_MAX
        if power_w > most_w and connector != Connector.MCS:
            high[entry.slug] = f"{power_w / 1000:,.15g} kW at {connector}"
    if not high:
        return None
    names = named(f"{name}: {power}" for name, power in high.items())
    advice = "check power and connector" if high.keys().isdisjoint(without_unit) else "is it in watts?"
    return (
        f"the power is too high for the connector ({names}); AC gives at most 43 kW, DC 1,000 kW but for MCS; {advice}"
    )


_USUAL_PRICE_MAX_MINOR = 1_000
_CURRENCIES_LIKE_EUR = ("AUD", "BRL", "CAD", "CHF", "EUR", "GBP", "USD")
"""Currencies in which a price of 10 per kWh is implausible."""


def _price_warning(entries: Iterable[PointEntry]) -> str | None:
    """Return a warning if points cost 10 EUR or more per kWh: the price was probably meant in cents."""
    high = {
        entry.slug: f"{entry.spec.price_per_kwh_minor / 100:.2f} {entry.spec.currency}"
        for entry in entries
        if entry.spec.price_per_kwh_minor >= _USUAL_PRICE_MAX_MINOR and entry.spec.currency in _CURRENCIES_LIKE_EUR
    }
    if not high:
        return None
    return f"the price per kWh is 10 or more ({named(f'{name}: {price}' for name, price in high.items())}); is it in cents?"


def digest_of(slug: str, spec: PointSpec) -> str:
    """Return a short hash of an entry.

    Fields that are None are left out, so that a new optional field changes no digest.
    """
    content = {name: value for name, value in spec_json(spec).items() if value is not None}
    text = orjson.dumps([slug, content], option=orjson.OPT_SORT_KEYS)
    return hashlib.sha256(text).hexdigest()[:DIGEST_CHARS]


def _drafts(
    source: Source, defaults: dict[str, Plain], problems: list[Problem], context: Context
) -> tuple[str, Iterable[Draft]]:
    """Return the format's name and a draft per point."""
    document = source.document
    root = source.document.data
    if isinstance(document, TableDocument):
        if source.register is not None:
            return source.register.name, read_register(document, source.register, context)
        skips = source.skips_invalid_rows
        return "table", read_own_table(document, source.columns, defaults, problems, context, skips_invalid_rows=skips)
    if is_open_charge_map(root):
        return "Open Charge Map", read_open_charge_map(document, context)
    if isinstance(root, list):
        first = root[0] if root else None
        if isinstance(first, dict) and "evses" not in first and {"connector", "max_power_w"} & first.keys():
            raise document.error(
                (), f"expected a mapping with the key 'points', found a list of points{_table_advice(document)}"
            )
        return "OCPI", read_ocpi(document, defaults, problems, context)
    if not isinstance(root, dict):
        raise document.error((), f"expected a mapping with the key 'points', found {found(root)}")
    if POINTS_KEY in root:
        return "Recarga", read_native(document, problems)
    if is_openstreetmap(root):
        return "OpenStreetMap", read_openstreetmap(document, context)
    if FEATURES_KEY in root or root.get("type") == "FeatureCollection":
        return "GeoJSON", read_geojson(document, defaults, problems, context)
    if any(key in root for key in LOCATION_KEYS) or is_location(root):
        return "OCPI", read_ocpi(document, defaults, problems, context)
    near = next((near for key in root if (near := suggestion(key, (POINTS_KEY, FEATURES_KEY, *LOCATION_KEYS)))), "")
    message = f"expected 'points', or the 'features' of GeoJSON, or the 'locations' or 'data' of OCPI{near}"
    if not near and any(lists_in(root)):
        message += _table_advice(document)
    elif not near:
        message += "; if the rows of a table are lists, save the table as CSV"
    raise document.error((), message)


def _entry(draft: Draft, tariffs: TariffsReader, problems: list[Problem]) -> PointEntry | None:
    problems += draft.problems
    result = check(EntryModel, draft.fields)
    if isinstance(result, list):
        for finding in result:
            if not draft.faulty.intersection(finding.path[:1]):
                origin = draft.origin(finding.path)
                problems.append(draft.document.problem(origin, finding.message, on_key=finding.on_key))
        return None
    try:
        spec = result.spec()
        digest = digest_of(result.id, spec)  # without the tariff's price, which changes with the time of day
        spec = tariffs.checked(draft, spec)
    except ValueError as error:
        at, message = split_field(str(error))
        problems.append(draft.document.problem(draft.origin(at), message))
        return None
    without_currency = None if "currency" in draft.fields else draft
    reason = why_no_currency(spec.currency)
    unknown = None if reason is None else draft.document.problem(draft.origin(("currency",)), reason)
    return PointEntry(result.id, replace(spec, file_digest=digest), digest, _former(draft), without_currency, unknown)


def _former(draft: Draft) -> PointSpec | None:
    """Return a point's description as read by earlier versions, if different and valid."""
    result = check(EntryModel, draft.fields | draft.former) if draft.former else None
    return result.spec() if isinstance(result, EntryModel) else None


def _without_repeats(drafts: Iterable[Draft], context: Context) -> Iterable[Draft]:
    """Leave out the repeated entries of a public register. In other files, a repeated id is an error."""
    seen = set[Plain]()
    for draft in drafts:
        slug = draft.fields.get("id") if draft.is_public else None
        if slug is not None and slug in seen:
            context.notes.add("repeated entries are left out", str(slug))
        else:
            seen.add(slug)
            yield draft


def _duplicates(drafts: Iterable[Draft]) -> Iterable[Problem]:
    """Yield a problem for each id that an earlier point has."""
    first: dict[str, Draft] = {}
    for draft in drafts:
        slug = draft.fields.get("id")
        if not isinstance(slug, str) or first.setdefault(slug, draft) is draft:
            continue
        origin = draft.origin(("id",))
        other = first[slug].origin(("id",))
        _, mark = draft.document.locate(other)
        given = draft.given_id
        known_as = "" if given in (None, slug) else f", which {found(given)} becomes"
        yield draft.document.problem(origin, f"duplicate id {found(slug)}{known_as}, also at line {mark.line}")
