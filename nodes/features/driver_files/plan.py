"""Decides which driver each row of a table belongs to, and finds the rows that contradict each other or the nodes."""

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field, replace

from nodes.features.driver_files.table import NAME_CHARS_MAX, DriverRow, DriverTable
from nodes.util.documents.tables import simplified
from nodes.util.names import driver_name


class KnownDrivers:
    """The drivers that the nodes already have.

    A driver may have several addresses or numbers, as nodes may disagree.
    """

    def __init__(self, names: Iterable[str]) -> None:
        self.names = set(names)
        self.emails: defaultdict[str, set[str]] = defaultdict(set)
        """Each driver's addresses, in lower case."""
        self.staff_numbers: defaultdict[str, set[str]] = defaultdict(set)
        """Each driver's staff numbers, normalised by ``_number_key``."""
        self.number_holders: defaultdict[str, set[str]] = defaultdict(set)
        """The drivers who have each staff number, keyed by ``_number_key``."""
        self.card_holders: defaultdict[str, set[str]] = defaultdict(set)
        """The drivers by card."""

    def add_contact(self, driver_id: str, email: str, staff_number: str) -> None:
        """Add a driver's mail address and staff number, as stored at a node."""
        if email:
            self.emails[driver_id].add(email.lower())
        if staff_number:
            self.staff_numbers[driver_id].add(_number_key(staff_number))
            self.number_holders[_number_key(staff_number)].add(driver_id)

    def recognises(self, driver_id: str, rows: list[DriverRow]) -> bool:
        """Whether one of the rows has an address or a card of this driver."""
        return any(
            row.email.lower() in self.emails[driver_id] or driver_id in self.card_holders[row.card] for row in rows
        )


@dataclass(slots=True)
class PlannedDriver:
    """A driver to import, with the values merged from all rows about the driver."""

    driver_id: str
    staff_number: str
    is_new: bool
    email: str = ""
    cards: list[str] = field(default_factory=list)
    groups: list[str] = field(default_factory=list)


def plan_import(table: DriverTable, known: KnownDrivers, *, allows_similar_names: bool = False) -> list[PlannedDriver]:
    """Return the drivers of a table, and add to its problems and notes. A plan with problems must not be written.

    A staff number identifies a person. Rows without a number belong together if they have the same name.
    """
    people: dict[tuple[str, str], list[DriverRow]] = defaultdict(list)
    numbers_by_name: dict[str, set[str]] = defaultdict(set)
    for typed in table.rows:
        row = replace(typed, name=driver_name(typed.name, known.names))
        if row.staff_number:
            people[_number_key(row.staff_number), ""].append(row)
            numbers_by_name[simplified(row.name)].add(_number_key(row.staff_number))
        else:
            people["", row.name].append(row)
    for number, holders in known.number_holders.items():
        for driver_id in holders:
            if driver_id.endswith(")"):  # a namesake of an earlier import
                numbers_by_name[simplified(driver_id.rpartition(" (")[0])].add(number)

    planned: dict[str, PlannedDriver] = {}
    spellings = {simplified(name): name for name in known.names}
    for (number, _), rows in people.items():
        first = rows[0]
        has_namesakes = bool(numbers_by_name[simplified(first.name)] - {number})
        driver_id = first.name
        if number:
            driver_id = _identify(table, known, rows, has_namesakes=has_namesakes, is_name_taken=first.name in planned)
        elif has_namesakes:
            table.refuse(first.line, "staff_number", f"a {first.name} has a staff number, so this row needs one too")
            continue
        if driver_id in planned:
            table.refuse(first.line, "name", f"an earlier row with another staff number is also about {driver_id}")
        driver = PlannedDriver(driver_id, first.staff_number, is_new=driver_id not in known.names)
        similar_name = spellings.setdefault(simplified(driver_id), driver_id)
        if driver.is_new and similar_name != driver_id and not allows_similar_names:
            message = f'there is a driver "{similar_name}": use that name, or --new for another driver'
            table.refuse(first.line, "name", message)
        _add_rows(table, known, driver, rows)
        planned[driver_id] = driver
    return list(planned.values())


def _number_key(staff_number: str) -> str:
    """Return a staff number without case and leading zeros, which spreadsheets drop."""
    return staff_number.casefold().lstrip("0") or "0"


def _identify(
    table: DriverTable, known: KnownDrivers, rows: list[DriverRow], *, has_namesakes: bool, is_name_taken: bool
) -> str:
    """Return the driver id of the rows that share a staff number."""
    name = rows[0].name
    number = rows[0].staff_number
    line = rows[0].line
    for row in rows:
        if simplified(row.name) != simplified(name):
            table.refuse(row.line, "staff_number", f"{table.table.place(line)} gives {number} to {name}")

    holders = sorted(known.number_holders[_number_key(number)])
    if len(holders) > 1:
        table.refuse(line, "staff_number", f"several drivers have the number {number}: {', '.join(holders)}")
    if holders:
        if holders[0] != name:
            table.note(f"{name} with the staff number {number} is the known driver {holders[0]}")
        return holders[0]

    belongs_to_another = is_name_taken or bool(known.staff_numbers[name])
    if not belongs_to_another and (not has_namesakes or known.recognises(name, rows)):
        if name in known.names:
            table.note(f"the known driver {name} gets the staff number {number}")
        return name

    driver_id = f"{name} ({number})"
    if len(driver_id) > NAME_CHARS_MAX or known.staff_numbers[driver_id]:
        table.refuse(line, "name", f"several people are called {name}, and {driver_id} is too long or taken")
    table.note(f"several people are called {name}: staff number {number} becomes the driver {driver_id}")
    return driver_id


def _add_rows(table: DriverTable, known: KnownDrivers, driver: PlannedDriver, rows: list[DriverRow]) -> None:
    """Give a driver the cells of their rows, and refuse cells that would change an address or a card's holder."""
    driver_id = driver.driver_id
    driver.cards = list(dict.fromkeys(row.card for row in rows if row.card))
    driver.groups = list(dict.fromkeys(row.group for row in rows if row.group))
    if len(driver.cards) > 1 and not driver.staff_number:
        table.note(f"{driver_id} gets {len(driver.cards)} cards; if these are several people, add their staff numbers")

    first_with_email = next((row for row in rows if row.email), rows[0])
    driver.email = first_with_email.email
    advice = "" if driver.staff_number else "; if these are two people, add their staff numbers"
    for row in rows:
        if row.email and row.email.lower() != driver.email.lower():
            place = table.table.place(first_with_email.line)
            table.refuse(row.line, "email", f"{place} gives {driver_id} the address {driver.email}{advice}")
        elif row.email and (others := known.emails[driver_id] - {row.email.lower()}):
            message = f"{driver_id} has the address {min(others)}; change the contact, or give it its own staff number"
            table.refuse(row.line, "email", message)
        if row.card and (others := known.card_holders[row.card] - {driver_id}):
            table.refuse(row.line, "card", f"{row.card} is the card of {min(others)}")
        elif row.card:
            known.card_holders[row.card].add(driver_id)  # so that a later row can't give the card to somebody else
