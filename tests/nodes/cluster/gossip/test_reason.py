"""Reasons for the state of a node."""

import pytest

from nodes.cluster.membership.reason import Reason, ReasonCode


@pytest.mark.parametrize(
    ("reason", "text"),
    [
        (Reason(ReasonCode.UNANSWERED, probes=1, indirect=2), "no answer to a probe, 2 indirect"),
        (Reason(ReasonCode.UNANSWERED, probes=2, indirect=3), "no answer to 2 probes, 3 indirect"),
        (Reason(ReasonCode.TOLD, by="server3"), "reported by server3"),
        (Reason(ReasonCode.OLD_HISTORY, detail="it is at epoch 1"), "it is at epoch 1"),
    ],
)
def test_a_reason_has_a_code_values_and_a_text(reason: Reason, text: str) -> None:
    """Clients translate code and values; logs have the text."""
    members = reason.json()
    assert (members["reason"], members["reason_code"]) == (text, reason.code)
    assert members["reason_values"] == {
        "by": reason.by,
        "probes": reason.probes,
        "indirect": reason.indirect,
        "refusal": None,
    }


def test_every_code_has_a_text_of_its_own() -> None:
    texts = [str(Reason(code, by="server3", probes=2, indirect=1, detail="found")) for code in ReasonCode]
    assert all(texts)
    assert len(set(texts)) == len(ReasonCode)
