"""Every code of a note is translated and documented, with the parameters that its English text has."""

import json
import re
from pathlib import Path

import pytest

from nodes.features.partners.notes import TEXTS, NoteCode

ROOT = Path(__file__).parents[4]


def placeholders(text: str) -> set[str]:
    return set(re.findall(r"\{(\w+)\}", text))


@pytest.mark.parametrize("code", NoteCode)
def test_the_reference_lists_a_code_with_its_parameters(code: NoteCode) -> None:
    reference = (ROOT / "docs/reference/partners.md").read_text()
    [parameters] = re.findall(rf"^\| `{code}` \|(.*?)\|", reference, re.MULTILINE)
    assert set(re.findall(r"`(\w+)`", parameters)) == placeholders(TEXTS[code])


@pytest.mark.parametrize("code", NoteCode)
def test_the_web_client_translates_a_code_with_parameters_that_it_has(code: NoteCode) -> None:
    parts = json.loads((ROOT / "nodes/web/static/texts/en.json").read_text())
    assert placeholders(parts["later"][f"partners.note.{code}"]) <= placeholders(TEXTS[code])
