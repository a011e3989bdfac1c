"""The history of what a provider has said about a token, by pushes, pulls and real-time answers alike."""

from dataclasses import replace

from nodes.domain.ocpi import Consent, ConsentChange, PushedToken
from nodes.features.ocpi.messages import Token

_CHANGES_MAX = 100
"""Number of a token's latest changes that are kept."""


def consent_in(token: Token) -> Consent:
    """Return what a token says by itself."""
    if not token.valid:
        return Consent.REFUSED
    return Consent.GIVEN if token.is_valid_offline else Consent.ON_REQUEST


def history_of(row: PushedToken) -> tuple[ConsentChange, ...]:
    """Return a token's changes, the oldest first. A token from schema 20 has only its last period of validity."""
    if row.history:
        return row.history
    present = consent_in(Token.model_validate_json(row.document))
    if row.valid_until_ms is None:
        return (ConsentChange(row.valid_from_ms or 0, present),)
    return ConsentChange(row.valid_from_ms or 0, Consent.GIVEN), ConsentChange(row.valid_until_ms, present)


def consent_at(row: PushedToken, at_ms: int) -> Consent:
    """Return the provider's last word up to a time."""
    earlier = (change.consent for change in reversed(history_of(row)) if change.at_ms <= at_ms)
    return next(earlier, Consent.ON_REQUEST)


def refusals_in(row: PushedToken) -> tuple[ConsentChange, ...]:
    """Return a token's history without its standing consent, which ends with the party's registration."""
    return tuple(
        replace(change, consent=Consent.ON_REQUEST) if change.consent is Consent.GIVEN else change
        for change in history_of(row)[1 - _CHANGES_MAX :]
    )


def with_consent(row: PushedToken, consent: Consent, now_ms: int) -> PushedToken:
    """Return a token whose history ends with the provider's new word."""
    history = history_of(row)
    if history[-1].consent is not consent:
        history = (*history, ConsentChange(now_ms, consent))
    return replace(row, history=history[-_CHANGES_MAX:])
