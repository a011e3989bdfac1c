"""A change of a card travels as a notice if the change takes something away."""

from dataclasses import replace

import pytest

from nodes.domain.stations.station import Card
from nodes.features.stations.cards.card_notices import _takes_away

CARD = Card(id_tag="A1", driver_id="ana", created_ms=1, parent="FLEET", concurrent=True, expires_ms=5_000)


@pytest.mark.parametrize(
    "change", [{"parent": None}, {"concurrent": False}, {"expires_ms": 4_000}, {"driver_id": "rui"}]
)
def test_a_loss_travels(change):
    assert _takes_away(CARD, replace(CARD, **change))


@pytest.mark.parametrize("former", [{"parent": None}, {"concurrent": False}, {"expires_ms": 4_000}, {}])
def test_a_gain_does_not(former):
    assert not _takes_away(replace(CARD, **former), CARD)
