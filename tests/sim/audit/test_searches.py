"""P7: the results of a large network's searches, also if a company lies."""

import pytest

from sim.audit.convergence.p7_searches import check_searches
from sim.audit.partners.companies import Companies
from sim.audit.reading.audit_input import read_audit_input
from sim.audit.verdicts import Findings
from tests.sim.audit.scripted_run import A, B, C, D, scripted_run

_COMPANIES = {"server1": "aurora", "server2": "brisa"}
_HONEST = {}
_LIES_ABOUT_BILLS = {"liars": ["server2"]}
_LIES_IN_SEARCHES = {"liars": ["server2"], "search_liars": ["server2"]}


@pytest.mark.parametrize(
    ("lies", "points", "missing", "expected"),
    [
        (_HONEST, [A, B, C, D], 0, set()),
        (_HONEST, [A, B, C, D, D], 0, {"point-twice"}),
        (_LIES_ABOUT_BILLS, [A, B, C], 0, {"point-omitted"}),
        (_LIES_ABOUT_BILLS, [A, B], 1, {"area-missing"}),
        (_LIES_IN_SEARCHES, [A, B], 0, set()),
        (_LIES_IN_SEARCHES, [A, B], 1, set()),
        (_LIES_IN_SEARCHES, [A, C, D], 0, {"point-omitted"}),
        (_LIES_IN_SEARCHES, [A, B, "server2.incomplete"], 0, {"point-incomplete"}),
    ],
)
def test_only_a_liar_in_searches_may_hide_points_and_never_the_searchers_own(tmp_path, lies, points, missing, expected):
    run = scripted_run().copy().run
    run.add_line("run", "heal")
    asked = {"what": "points", "circle": [-8.0, -34.8, 1_000], "limit": 100, "last": True}
    run.add_operation("read", A, asked, "ok", status=200, value={"points": points, "missing": missing})
    audit_input = read_audit_input(run.write(tmp_path))
    audit_input.companies = Companies(_COMPANIES, {}, {}, {}, {}, {}, **lies)
    findings = Findings("P7")
    check_searches(audit_input, findings)
    assert {violation.check for violation in findings.violations} == expected
