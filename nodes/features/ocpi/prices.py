"""Prices of points as tariffs of OCPI. The prices under an id never change."""

from typing import NamedTuple

from nodes.domain.json_object import Json
from nodes.domain.point import PointSpec
from nodes.domain.tariffs.catalog import Catalog
from nodes.domain.tariffs.pricing import Tariff, simple_tariff, summary_line, write_tariff
from nodes.domain.tariffs.pricing.tariff_output import party_members
from nodes.domain.tariffs.rules import choice_for
from nodes.features.billing.cdr_export import flat_tariff_id, ocpi_id
from nodes.features.ocpi.messages import time_text

_TEXT_CHARS_MAX = 512


class Price(NamedTuple):
    """A version of a tariff, or else a price per kWh."""

    tariff_id: str | None
    per_kwh_minor: int = 0
    currency: str = ""

    @property
    def id(self) -> str:
        """The price's tariff id in OCPI, which CDRs use too."""
        return ocpi_id(self.tariff_id or flat_tariff_id(self.per_kwh_minor, self.currency))

    def for_party(self, catalog: Catalog, name: str) -> Price:
        """Return what a party's drivers pay in place of this public price."""
        if self.tariff_id is None:
            return self
        _, tariff_id = choice_for(catalog.versions[self.tariff_id], f"@{name}", catalog.groups)
        return Price(tariff_id)

    def json(self, catalog: Catalog, version: str, own_id: str, updated_ms: int) -> Json:
        """Return OCPI's Tariff."""
        is_flat = self.tariff_id is None
        tariff = simple_tariff(self.per_kwh_minor, self.currency) if is_flat else catalog.tariff(self.tariff_id or "")
        identity = party_members(own_id) | {"id": self.id, "last_updated": time_text(updated_ms)}
        written = write_tariff(tariff, version, **identity)
        # An outside party can't reserve, so its drivers never pay the prices of reservations.
        usable = [element for element in written["elements"] if "reservation" not in element.get("restrictions", {})]
        written["elements"] = usable or [{"price_components": [{"type": "FLAT", "price": 0, "step_size": 1}]}]
        return for_other_readers(written, tariff, version)


def price_of(spec: PointSpec) -> Price:
    """Return a point's public price."""
    return Price(spec.tariff_id) if spec.tariff_id else Price(None, spec.price_per_kwh_minor, spec.currency)


def for_other_readers(written: Json, tariff: Tariff | None, version: str) -> Json:
    """Adapt an OCPI tariff for readers other than Recarga.

    Adds a text for what OCPI can't express: the free time and the maximum of an idle fee. Only 2.3.0 obliges readers to
    ignore unknown members, so Recarga's own members are removed for 2.2.1.
    """
    if tariff is not None and "idle" in written:
        text = {"language": "en", "text": summary_line(tariff)[:_TEXT_CHARS_MAX]}
        written["tariff_alt_text"] = [*written.get("tariff_alt_text", ()), text]
    if version == "2.2.1":
        written.pop("idle", None)
        for limit in ("min_price", "max_price"):
            written.get(limit, {}).pop("gross_only", None)
        for element in written["elements"]:
            for component in element["price_components"]:
                component.pop("taxes", None)
    return written
