"""A user's file with the modules beside it, and functions that a program gives."""

import importlib
import re
import shutil
import sys

import pytest

from nodes.util.documents.own_functions import LoadingError, address_of, copy_with_siblings, load_function

SIBLINGS = {
    "habits.py": "from kit.deep import VALUE",
    "kit/__init__.py": "from .same import same\n__all__ = ['deep']",
    "kit/same.py": "def same(): return 7",
    "kit/deep.py": "VALUE = 7",
    "kit/inner/up.py": "from .. import deep",
    "kit/ping.py": "from . import pong\nVALUE = 7",
    "kit/pong.py": "from . import ping",
    "bare/part.py": "import dataclasses\n@dataclasses.dataclass\nclass Part:\n    size: 'int' = 7",
}
COUNTER = {
    "counting.py": "def count():\n    import tally\n    tally.calls += 1\n    return tally.calls",
    "tally.py": "calls = 0",
}


def write(folder, files):
    for name, code in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(code)


def load(folder, address="mine.py:mine"):
    return load_function(f"{folder}/{address}", "check")


@pytest.mark.parametrize(
    ("statement", "value"),
    [
        ("import habits", "habits.VALUE"),
        ("import kit.deep", "kit.deep.VALUE"),
        ("import kit.deep as deep", "deep.VALUE"),
        ("from kit import *", "deep.VALUE"),
        ("import kit.same", "kit.same()"),
        ("from kit.inner import up", "up.deep.VALUE"),
        ("from kit import ping", "ping.pong.ping.VALUE"),
        ("from bare.part import Part", "Part().size"),
    ],
)
def test_a_file_and_its_copy_import_their_siblings(tmp_path, statement, value):
    original = tmp_path / "original"
    write(original, SIBLINGS | {"mine.py": f"{statement}\ndef mine(): return {value}"})
    assert load(original)() == 7
    copy_with_siblings(original / "mine.py", tmp_path / "copy")
    shutil.rmtree(original)
    assert load(tmp_path / "copy")() == 7


def test_only_imported_siblings_are_copied(tmp_path):
    files = {"mine.py": "def mine():\n    import habits, random, broken, missing", "random.py": "", "broken.py": "def"}
    write(tmp_path, SIBLINGS | files)
    copy = tmp_path / "copy"
    copy_with_siblings(tmp_path / "mine.py", copy)
    copied = {str(file.relative_to(copy)) for file in copy.rglob("*.py")}
    assert copied == {"mine.py", "habits.py", "broken.py", "kit/__init__.py", "kit/same.py", "kit/deep.py"}


@pytest.mark.parametrize("name", ["random", "time", "colorsys", "sim", "nodes", "recarga", "simpy"])
def test_a_sibling_hides_no_installed_module(tmp_path, name):
    write(tmp_path, {f"{name}.py": "1 / 0", "mine.py": f"import {name}\ndef mine(): return {name}"})
    assert load(tmp_path)() is importlib.import_module(name)


def test_loaded_functions_share_no_sibling(tmp_path, monkeypatch):
    write(tmp_path / "a", COUNTER)
    write(tmp_path / "b", COUNTER | {"tally.py": "calls = 100"})
    monkeypatch.syspath_prepend(tmp_path / "a")  # like a notebook's folder
    counters = [load(tmp_path / folder, "counting.py:count") for folder in "aba"]
    assert [count() for count in counters * 2] == [1, 101, 1, 2, 102, 2]
    assert "tally" not in sys.modules


@pytest.mark.parametrize(
    ("code", "message"),
    [
        ("1 / 0", "division by zero"),
        ("def (", "invalid syntax"),
        ("import kit.missing", "No module named 'kit.missing'"),
        ("from kit import missing", "cannot import name 'missing'"),
    ],
)
def test_an_error_in_a_sibling_gets_its_line_at_every_import(tmp_path, code, message):
    twice = "try:\n    import habits\nexcept Exception:\n    import habits"
    write(tmp_path, SIBLINGS | {"mine.py": twice, "habits.py": f"\n{code}"})
    with pytest.raises(LoadingError, match=message + ".*" + re.escape("(habits.py, line 2)")):
        load(tmp_path)


def test_a_closure_is_used_as_it_is():
    closures = [lambda: 1, lambda: 2]
    addresses = [address_of(closure) for closure in closures]
    assert [load_function(address, "check") for address in addresses] == closures
