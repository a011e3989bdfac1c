"""The examples in CONTRIBUTING.md work: each is applied to a copy of the source, which is then used."""

import asyncio
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path
from textwrap import dedent

import pytest

from nodes.node import LOADERS
from nodes.store.schema_version import SCHEMA_VERSION
from nodes.store.sql_store import SqlStore
from tests.nodes.store.older_databases import all_rows, write_older

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[1]
FIELD = "Add a field to a record"
TABLE = "Add a table and an event"
NEXT = SCHEMA_VERSION + 1
SOURCE_FILES_MAX = 6
_SQL = "nodes/store/sqlite/schema.sql"


def blocks(heading: str, language: str) -> list[str]:
    """Return the code blocks under a heading."""
    page = (ROOT / "CONTRIBUTING.md").read_text(encoding="utf-8")
    section = re.split(r"^#+ ", page.partition(f"# {heading}\n")[2], maxsplit=1, flags=re.MULTILINE)[0]
    return [dedent(block) for block in re.findall(rf"```{language}\n(.*?) *```", section, re.DOTALL)]


def copy_project(copy: Path) -> None:
    for name in ("nodes", "sim", "recarga", "scenarios", "tests", "bench"):
        shutil.copytree(ROOT / name, copy / name)
    shutil.copy(ROOT / "pyproject.toml", copy)


def follow(heading: str, copy: Path) -> set[str]:
    """Copy the project and apply a section's diffs. Returns the files that they change."""
    copy_project(copy)
    diffs = "".join(blocks(heading, "diff")).replace("NEXT_", f"{NEXT:04}_").replace("NEXT", str(NEXT))
    changed = set()
    for diff in re.split(r"^--- ", diffs, flags=re.MULTILINE)[1:]:
        name, _, hunks = diff.partition("\n")
        path = copy / name
        text = path.read_text(encoding="utf-8") if path.exists() else ""
        for hunk in hunks.split("@@\n"):
            lines = hunk.splitlines(keepends=True)
            old = "".join(line[1:] for line in lines if not line.startswith("+"))
            new = "".join(line[1:] for line in lines if not line.startswith("-"))
            assert text.count(old) == 1, f"CONTRIBUTING.md, {heading}: {name} must have these lines once:\n{old}"
            text = text.replace(old, new)
        path.parent.mkdir(exist_ok=True)
        path.write_text(text, encoding="utf-8")
        changed.add(name)
    return changed


def python(copy: Path, *arguments: str | Path) -> str:
    """Run Python on the copy's code, and return its output."""
    environment = os.environ | {"PYTHONPATH": str(copy)}
    done = subprocess.run([sys.executable, *arguments], cwd=copy, env=environment, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


_USE = """
import asyncio, json, sys
from pathlib import Path
from sqlmodel import Session, create_engine, select
from nodes.store import models
from sim.audit import audit
from sim.cli import app
from tests.nodes.running import running_node

async def charge(folder):
    async with running_node(folder) as client:
        await client.create("trial")
        reservation = await client.reserve(1, 30, point_id="server1.trial")
        session_id = (await client.post(f"/v1/reservations/{reservation.body['id']}/start")).body["id"]
        for reading_wh in (100, 200):
            await client.post(f"/v1/sessions/{session_id}/meter", {"energy_wh": reading_wh})
    async with running_node(folder) as client:
        return (await client.post(f"/v1/sessions/{session_id}/meter", {"energy_wh": 300})).body

def selected(database, model):
    with Session(create_engine(f"sqlite:///{database}")) as reading:
        return [row.model_dump() for row in reading.exec(select(model))]

model, run, folders = getattr(models, sys.argv[1]), Path(sys.argv[2]), map(Path, sys.argv[3:])
nodes = [[asyncio.run(charge(folder)), selected(folder / "server1.db", model)] for folder in folders]
app(["run", "scenarios/smoke.yaml", "--out", str(run)], standalone_mode=False)
result = audit(run)
run_rows = selected(run / "nodes" / "server1.db", model)
print(json.dumps({"nodes": nodes, "run": run_rows, "verdict": result.verdict, "note": result.promises["P2"].note}))
"""


def use(heading: str, model: str, tmp_path: Path) -> dict:
    """Follow a section. Then charge, with a restart, on databases of today and of both releases; and audit a run.

    Returns the last response and the model's rows for each database, and the run's rows and verdict.
    """
    copy = tmp_path / "copy"
    today = tmp_path / "today"
    older = {version: tmp_path / str(version) for version in (2, 6)}
    source_files = {name for name in follow(heading, copy) if not name.startswith("tests/")}
    assert len(source_files) <= SOURCE_FILES_MAX, source_files
    store = SqlStore(today, "server1", answer_retention_s=60)
    store.open(0, LOADERS)
    asyncio.run(store.close())
    for version, folder in older.items():
        write_older(folder, version)
    folders = [today, *older.values()]
    found = json.loads(python(copy, "-c", _USE, model, tmp_path / "run", *folders).splitlines()[-1])
    assert [all_rows(folder)["node"][0]["schema_version"] for folder in folders] == [NEXT] * 3
    assert found["verdict"] == "PASS"
    return found


def test_adding_a_field_to_a_session(tmp_path: Path) -> None:
    found = use(FIELD, "SessionRow", tmp_path)
    for (response, rows), old_sessions in zip(found["nodes"], (0, 1, 2), strict=True):
        counts = {row["id"]: row["reading_count"] for row in rows}
        assert (response["reading_count"], counts.pop(response["id"])) == (3, 3)
        assert list(counts.values()) == [None] * old_sessions
    assert any(row["reading_count"] for row in found["run"])


@pytest.mark.long
def test_adding_a_table_and_an_event(tmp_path: Path) -> None:
    found = use(TABLE, "SampleRow", tmp_path)
    for (response, rows), filled_wh in zip(found["nodes"], ([], [15], []), strict=True):
        assert [row["reading_wh"] for row in rows if row["session_id"] == response["id"]] == [100, 200, 300]
        assert [row["reading_wh"] for row in rows if row["session_id"] != response["id"]] == filled_wh
    assert found["run"]
    assert "sample.taken" in found["note"]


@pytest.mark.long
@pytest.mark.nightly_except("quick")
@pytest.mark.parametrize("markers", ["not (long or slow or system)", ""], ids=["quick", "all"])
def test_the_commands_after_a_change_succeed(tmp_path: Path, markers: str) -> None:
    """After the larger of the two changes, which has a migration and an event too."""
    follow(TABLE, tmp_path)
    (tmp_path / "docs/reference").mkdir(parents=True)
    (commands,) = blocks("After a change of the tables", "")
    make, tests, run = map(shlex.split, commands.replace("\\\n", "").splitlines())
    recipe = (ROOT / "Makefile").read_text(encoding="utf-8").partition(f"\n{make[1]}:")[2].partition("\n\n")[0]
    for module, document in re.findall(r"-m (\S+) > (\S+)", recipe):
        (tmp_path / document).write_text(python(tmp_path, "-m", module), encoding="utf-8")
    assert (tmp_path / _SQL).read_text(encoding="utf-8") != (ROOT / _SQL).read_text(encoding="utf-8")
    python(tmp_path, *tests[1:], "-m", markers)
    for mode in ("virtual", "model"):  # without nodes, the tables come from the generated SQL
        python(tmp_path, "-c", "from sim.cli import main; main()", *run[1:], "--mode", mode)


_COUNT = """
import asyncio, sys
from pathlib import Path
from tests.nodes.running import running_node

async def count():
    async with running_node(Path(sys.argv[1])) as client:
        print((await client.get("/v1/credit-count")).body)

asyncio.run(count())
"""


@pytest.mark.long
def test_an_operation_with_a_query_touches_one_package_and_one_folder_of_scripts(tmp_path: Path) -> None:
    changed = follow("Add an operation with a query", tmp_path)
    folders = {str(Path(name).parent) for name in changed}
    assert folders == {"nodes/billing", "nodes/web/static/js/operator/billing", "nodes/web/static/texts"}
    assert python(tmp_path, "-c", _COUNT, tmp_path / "data").strip() == "{'count': 0}"


_SERVE = """
import asyncio, sys
from pathlib import Path
from tests.nodes.running import running_node

async def serve():
    async with running_node(Path(sys.argv[1])) as client:
        await client.create("trial")
        replies = [await client.reserve(start, 30, point_id="server1.trial") for start in (1, 60)]
        replies += [await client.get(path) for path in sys.argv[2:]]
        print([reply.status for reply in replies])
        print(replies[-1].body)

asyncio.run(serve())
"""


def test_a_new_feature_is_its_package_and_two_lines_of_the_node(tmp_path: Path) -> None:
    changed = follow("Add a feature", tmp_path)
    assert {name for name in changed if not name.startswith("nodes/horizon/")} == {"nodes/node.py"}
    statuses, refused = python(tmp_path, "-c", _SERVE, tmp_path / "data", "/v1/refused-bookings").splitlines()
    assert statuses == "[201, 403, 200]"
    assert refused == "{'count': 1}"


@pytest.mark.parametrize(("packages", "other"), [(["alerts"], "partners"), (["partners", "ocpi"], "alerts")])
def test_a_node_serves_without_a_feature_whose_package_and_lines_are_deleted(
    tmp_path: Path, packages: list[str], other: str
) -> None:
    copy_project(tmp_path)
    for package in packages:
        shutil.rmtree(tmp_path / "nodes" / package)
    node_file = tmp_path / "nodes/node.py"
    lines = node_file.read_text(encoding="utf-8").splitlines(keepends=True)
    names = [name for package in packages for name in (f"{package.title()}Feature", f"load_{package}")]
    kept = [line for line in lines if not any(name in line for name in names)]
    assert len(lines) - len(kept) == 4 * len(packages)  # the feature and its loader, each with its import
    node_file.write_text("".join(kept), encoding="utf-8")
    output = python(
        tmp_path, "-c", _SERVE, tmp_path / "data", "/metrics", "/openapi.json", f"/v1/{other}", f"/v1/{packages[0]}"
    )
    assert output.splitlines()[0] == "[201, 201, 200, 200, 200, 404]"
    assert "--id" in python(tmp_path, "-m", "nodes", "node", "--help")
