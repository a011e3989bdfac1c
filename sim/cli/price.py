"""The command ``recarga price``."""

from pathlib import Path
from typing import Annotated

import typer

from nodes.errors import ConfigError
from nodes.util.command_line import Json, errors


def price(
    tariff: Annotated[
        Path | None,
        typer.Argument(
            help="The tariff's file, JSON or YAML: OCPI 2.2.1, 2.3.0 or Recarga's short form. Default: the tariffs in "
            "the CDR."
        ),
    ] = None,
    cdr: Annotated[
        Path | None, typer.Option(help="File with an OCPI charge detail record (CDR) to check, or with a list of CDRs.")
    ] = None,
    time_zone: Annotated[
        str | None, typer.Option(help="Time zone of the charging location, such as Europe/Amsterdam.")
    ] = None,
    start: Annotated[
        str | None, typer.Option(help="Start of the charge to price: 2026-03-02T19:00, or 19:00 for today.")
    ] = None,
    charge: Annotated[str | None, typer.Option(help="Duration of charging, such as 90m or 1h30m.")] = None,
    idle: Annotated[str | None, typer.Option(help="How long the vehicle stays plugged in after charging.")] = None,
    kwh: Annotated[str | None, typer.Option(help="Energy charged, in kWh.")] = None,
    reserved: Annotated[
        str | None,
        typer.Option(
            help="How long the point was reserved before the charge. Without --charge, --idle and --kwh, a no-show is "
            "priced."
        ),
    ] = None,
    amperes: Annotated[
        int | None, typer.Option(min=0, help="Charging current in amperes, summed over the phases.")
    ] = None,
    strict: Annotated[
        bool | None,
        typer.Option(
            "--strict/--lenient",
            help="Refuse a tariff with unknown keys or impossible restrictions, as a node does, or only warn. Default: "
            "lenient with --cdr, otherwise strict.",
        ),
    ] = None,
    ocpi: Annotated[
        str | None, typer.Option(help="Convert the tariff to this OCPI version, 2.2.1 or 2.3.0, and print the result.")
    ] = None,
    json: Json = False,
    party: Annotated[
        str | None, typer.Option(metavar="ID", help="With --ocpi: your OCPI country code and party id, such as BR-ABC.")
    ] = None,
) -> None:
    """Calculate what a charge costs under a tariff, or check a bill, ours or another company's. Needs no node.

    Given only a tariff, the command checks the tariff and prints a summary.
    """
    from sim.cli import price_call

    simple = price_call.SimpleCharge(start, charge, idle, kwh, reserved, amperes)
    has_charge = any(option is not None for option in simple)
    with errors(json):
        if sum((cdr is not None, has_charge, ocpi is not None)) > 1:
            raise ConfigError(
                "expected only one of --cdr, --ocpi and a simple charge (--start, --charge, --idle, --kwh)"
            )
        zone = price_call.checked_zone(time_zone)
        if cdr is not None:
            price_call.check_cdrs(tariff, cdr, zone, is_foreign=not strict, json=json)
        elif tariff is None:
            raise ConfigError("expected a tariff's file, or --cdr with a CDR that contains its tariffs")
        elif has_charge:
            price_call.price_charge(tariff, simple, zone, is_foreign=strict is False, json=json)
        else:
            price_call.show_tariff(tariff, ocpi, is_foreign=strict is False, json=json, party=party)
