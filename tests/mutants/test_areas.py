"""Which source files and tests ``make mutants`` takes."""

from pathlib import Path

import pytest

from tests.mutants import areas
from tests.mutants.guards import outdated


@pytest.fixture
def project(tmp_path, monkeypatch):
    sources = ["nodes/shop/till/pay.py", "nodes/domain/shop/rules.py"]
    tests = [
        "tests/nodes/shop/test_pay.py",
        "tests/nodes/domain/test_rules.py",
        "tests/nodes/features/mail/test_send.py",
    ]
    for path in (tmp_path / name for name in (*sources, *tests)):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("def pay(amount):\n    check(amount)\n")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(areas, "FURTHER_TESTS", {"nodes/shop": ["nodes/features/mail"]})
    return tmp_path


def test_a_file_gets_the_tests_of_the_nearest_mirrored_folder_and_its_further_tests(project):
    sources = areas.source_files([project / "nodes/shop", Path("nodes/domain/shop/rules.py")])
    assert {str(source): [path.name for path in areas.tests_of(source)] for source in sources} == {
        "nodes/domain/shop/rules.py": ["test_rules.py", "test_pay.py"],
        "nodes/shop/till/pay.py": ["test_send.py", "test_pay.py"],
    }


@pytest.mark.usefixtures("project")
@pytest.mark.parametrize("path", ["nodes/shpo", "nodes/shop/pay.py", "tests/nodes"])
def test_a_path_without_source_is_an_error(path):
    with pytest.raises(areas.PathError, match=path):
        areas.source_files([Path("nodes/shop"), Path(path)])


@pytest.mark.usefixtures("project")
def test_an_accepted_guard_is_outdated_when_its_condition_or_module_is_gone():
    gone = ["nodes.shop.pay: pay: check(amount)", "nodes.shop.till.pay: pay: check(price)"]
    assert outdated({*gone, "nodes.shop.till.pay: pay: check(amount)"}) == gone


def test_every_listed_path_exists():
    assert all(map(Path.exists, map(Path, areas.FURTHER_TESTS)))
    assert all(areas.tests_of(source) for source in areas.protected_sources())
