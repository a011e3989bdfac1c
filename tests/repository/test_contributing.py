"""What the manual tells contributors holds in a copy of the source."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from nodes.node import FEATURES
from tests.nodes.running import running_node
from tests.support.manual import blocks

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[2]


def copy_project(copy: Path) -> None:
    for name in ("nodes", "sim", "recarga", "scenarios", "tests", "bench"):
        shutil.copytree(ROOT / name, copy / name)
    shutil.copy(ROOT / "pyproject.toml", copy)


def python(copy: Path, *arguments: str | Path, exit_code: int = 0) -> str:
    """Run Python on the copy's code, and return its output."""
    environment = os.environ | {"PYTHONPATH": str(copy)}
    done = subprocess.run([sys.executable, *arguments], cwd=copy, env=environment, capture_output=True, text=True)
    assert done.returncode == exit_code, done.stdout + done.stderr
    return done.stdout


def test_the_first_change_fails_the_test_that_contributing_names(tmp_path: Path) -> None:
    page = (ROOT / "CONTRIBUTING.md").read_text(encoding="utf-8")
    [(file, constant, value)] = re.findall(r"`(\S+)`, set `(\w+)` to `(\w+)`", page)
    [test] = re.findall(r"pytest (\S+::\w+)", page)
    copy_project(tmp_path)
    with (tmp_path / file).open("a", encoding="utf-8") as rules:
        rules.write(f"{constant} = {value}\n")
    assert "1 failed" in python(tmp_path, "-m", "pytest", test, exit_code=1)


def test_the_import_contracts_notice_new_packages(tmp_path: Path) -> None:
    """``tally`` is in no layer. ``survey`` is a feature, but the core imports it."""
    for name in ("nodes", "sim", "recarga"):
        shutil.copytree(ROOT / name, tmp_path / name, ignore=shutil.ignore_patterns("__pycache__", "static", "assets"))
    for package in ("nodes/tally", "nodes/features/tally", "sim/tally", "nodes/features/survey"):
        (tmp_path / package).mkdir()
        (tmp_path / package / "__init__.py").touch()
    contracts = (ROOT / ".importlinter").read_text(encoding="utf-8")
    with_survey = contracts.replace("\n    ocpi\n", "\n    ocpi | survey\n")
    (tmp_path / ".importlinter").write_text(with_survey, encoding="utf-8")
    with (tmp_path / "nodes/actors/node_actor.py").open("a", encoding="utf-8") as actor:
        actor.write("import nodes.features.survey\n")

    linter = Path(sys.executable).with_name("lint-imports")
    output = python(
        tmp_path,
        linter,
        "--contract=layers-of-a-node",
        "--contract=order-of-features",
        "--contract=flow-of-a-run",
        exit_code=1,
    )

    assert "- nodes.tally" in output
    assert "- nodes.features.tally" in output
    assert "- sim.tally" in output
    assert "nodes.actors is not allowed to import nodes.features" in output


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


@pytest.mark.parametrize(("packages", "other"), [(["alerts"], "partners"), (["partners", "ocpi"], "alerts")])
@pytest.mark.nightly_for("packages0")
def test_a_node_serves_without_a_feature_whose_package_and_lines_are_deleted(
    tmp_path: Path, packages: list[str], other: str
) -> None:
    copy_project(tmp_path)
    for package in packages:
        shutil.rmtree(tmp_path / "nodes/features" / package)
    node_file = tmp_path / "nodes/node.py"
    lines = node_file.read_text(encoding="utf-8").splitlines(keepends=True)
    names = [f"{package.title()}Feature" for package in packages]
    kept = [line for line in lines if not any(name in line for name in names)]
    node_file.write_text("".join(kept), encoding="utf-8")
    output = python(
        tmp_path, "-c", _SERVE, tmp_path / "data", "/metrics", "/openapi.json", f"/v1/{other}", f"/v1/{packages[0]}"
    )
    assert output.splitlines()[0] == "[201, 201, 200, 200, 200, 404]"
    assert "--id" in python(tmp_path, "-m", "nodes", "node", "--help")


async def test_the_list_of_features_names_every_feature_that_a_node_builds(tmp_path):
    async with running_node(tmp_path) as client:
        assert tuple(map(type, client.node.features)) == FEATURES


async def test_the_feature_of_the_recipe_works(tmp_path):
    recipe = {}
    exec(blocks("../contributing/recipes.md")[0][1], recipe)
    async with running_node(tmp_path) as client:
        client.node._add(recipe["Tally"](client.node))
        await client.create()
        await client.reserve()
        assert "recarga_tally_total 1.0" in (await client.get("/metrics")).body
