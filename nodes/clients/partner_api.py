"""Client-side models of partners and statements."""

from nodes.clients.objects import ApiObject
from nodes.features.partners import schemas
from nodes.responses.record_models import ClientModelOf


class Partner(ApiObject, ClientModelOf[schemas.PartnerAnswer, "own", "theirs", "coded_notes"]):
    """An agreement with a partner, or an offer that only one side has made."""


class Statement(ApiObject, ClientModelOf[schemas.StatementAnswer, "from_ms", "until_ms", "coded_notes"]):
    """The amounts owed for a month."""
