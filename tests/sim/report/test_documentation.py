"""``docs/reference/report.md`` and the descriptions in ``docs/report.schema.json`` against the report."""

from pathlib import Path

import orjson

from sim.measure.columns import Outcome
from tests.sim.report.conftest import Reported

PAGE = Path(__file__).parents[3] / "docs/reference/report.md"
RECORDS = ("Run", "PointFigures", "NodeFigures", "Fault", "ClassOutcomes", "GeneratorHealth", "Timeline", "Occupancy")


def test_every_member_of_the_report_is_documented(reported: Reported) -> None:
    """A member that nobody can look up is a member that nobody dares to use."""
    report = orjson.loads((reported("ordinary")[1] / "report.json").read_bytes())
    text = PAGE.read_text()
    members = set(report) | set(report["run"]) | {outcome.word for outcome in Outcome}
    for name in ("points", "nodes", "faults", "fates"):
        members |= set(report[name][0])
    members |= set(report["points"][0]["demand"])
    for name in ("generator", "timeline", "occupancy"):
        members |= set(report[name])
    members -= {"name"}
    schema = orjson.loads((PAGE.parents[1] / "report.schema.json").read_bytes())
    for record in (schema, *(schema["$defs"][name] for name in (*RECORDS, "Demand"))):
        # a member that refers to a record has that record's description
        members -= {name for name, member in record["properties"].items() if {"description", "$ref"} & set(member)}
    assert {member for member in members if member not in text} == set()
