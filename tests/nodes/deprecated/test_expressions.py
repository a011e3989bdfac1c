"""A program that generates the JSON of a record with ``nodes.representation``."""

import pytest

from nodes.domain.point import Terms
from nodes.responses.record_json import record_json


def test_it_gets_the_present_json() -> None:
    with pytest.warns(DeprecationWarning, match="nodes.representation"):
        from nodes.representation import compiled, dict_display, json_items

    terms = Terms(no_show_s=600)
    json = compiled("terms", dict_display(json_items(Terms, "terms")))(terms)
    assert json == record_json(terms)
    assert json["no_show_s"] == 600
