"""``make reach`` finds the audit's rules, and the conditions that decide them."""

import pytest

from tests.checks.reach import accepted_rules, audit_modules, audit_rules, rule_lines
from tests.checks.reach_rules import Rules

SOURCE = """
def check(rows, findings):
    for row in rows:
        if row.reason == "no-rule":
            if row.is_wrong:  # nested
                findings.violated("nested", None, "a message")
        if row.is_late:  # very-late late
            _report(row, findings)
        _compare("compared", row, findings)  # compared
        if row.is_right:  # after-guard
            continue
        yield "after-guard", "a message"

def _report(row, findings):
    findings.violated("very-late" if row.is_old else "late", None, "a message")

def _compare(check, row, findings):
    if row.differs:
        findings.violated(check, None, "a message")
"""


def test_a_rule_is_decided_by_its_innermost_condition():
    lines = enumerate(SOURCE.splitlines(), 1)
    commented = {name: {number} for number, line in lines for name in line.partition("#")[2].split()}
    assert Rules(SOURCE).deciding_lines() == commented


@pytest.mark.slow
def test_a_rule_whose_condition_never_ran_is_listed_unless_it_is_accepted():
    rules = audit_rules()
    assert accepted_rules() <= rules.keys()
    files = {str(audit_modules()["p7_membership"]): {"executed_lines": rules["p7_membership", "members-differ"]}}
    listed = {line.split()[1] for line in rule_lines(files)}
    assert listed & {"never-dead", "members-differ", "route-shown"} == {"never-dead"}
