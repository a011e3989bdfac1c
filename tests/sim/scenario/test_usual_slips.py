"""Usual slips in a scenario file get advice that works."""

import pytest

from nodes.util.documents import DocumentError
from sim.scenario.load import load_scenario

HEAD = "name: slip\ntime: {duration_s: 60}\n"


def loaded(tmp_path, text):
    (tmp_path / "slip.yaml").write_text(text, encoding="utf-8")
    return load_scenario(tmp_path / "slip.yaml").scenario


def problem(tmp_path, text):
    with pytest.raises(DocumentError) as raised:
        loaded(tmp_path, text)
    return raised.value.problems[0]


@pytest.mark.parametrize(
    "text",
    [
        "name:@slip\ntime: {duration_s: 60}\n",
        "name: slip\ntime:@{duration_s: 60}\n",
        HEAD + "seed:@3",
        "name: slip\ntime: {duration_s:@60}\n",
        HEAD + "fleet:\n  vehicles:@5\n  candidates: 2\n",
        HEAD + "fleet:\n@ vehicles: 5\n",
        HEAD + "slo:\n  -@p99 < 1s\n",
    ],
)
@pytest.mark.parametrize("space", ["\xa0", "\u202f"])
def test_a_no_break_space_is_named_with_its_place(tmp_path, text, space):
    found = problem(tmp_path, text.replace("@", space))
    assert f"U+{ord(space):04X}" in found.message
    assert text.splitlines()[found.line - 1][found.column - 1] == "@"
    assert loaded(tmp_path, text.replace("@", " ")).name == "slip"


@pytest.mark.parametrize("character", ["\x85", "\u2028", "\u2029"])
def test_an_invisible_end_of_a_comment_is_named(tmp_path, character):
    found = problem(tmp_path, f"{HEAD}# do not set{character}seed: 3\n")
    assert (found.line, found.column, f"U+{ord(character):04X}" in found.message) == (3, 13, True)


@pytest.mark.parametrize("description", ["Note:\xa0a test\xa0!", '"Note:\xa0a test"', "|\n  Note:\xa0a test"])
def test_a_text_may_have_no_break_spaces(tmp_path, description):
    assert "Note:\xa0a" in loaded(tmp_path, f"{HEAD}description: {description}\n").description


@pytest.mark.parametrize(
    ("slip", "advice"),
    [
        ("faults: [{kind: crash, node: server1, at_s: 3, until_s: 5}]", "write the difference as for_s"),
        ("mailbox_size: 3", "virtual.limits.mailbox_capacity"),
        ("network: {mailbox_capacity: 3}", "virtual.limits.mailbox_capacity"),
    ],
)
def test_an_unknown_key_leads_to_the_right_one(tmp_path, slip, advice):
    assert advice in problem(tmp_path, HEAD + slip).message


@pytest.mark.parametrize("share", ["10 %", "10%", "0.1"])
def test_a_share_may_be_in_per_cent(tmp_path, share):
    assert (
        loaded(tmp_path, HEAD + f"faults: [{{kind: loss, at_s: 3, for_s: 2, share: {share}}}]").faults[0].share == 0.1
    )
