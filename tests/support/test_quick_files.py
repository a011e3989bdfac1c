"""``make test`` leaves a file unimported only if the file has no quick test."""

from pathlib import Path

import pytest

from tests.support.quick_files import QUICK, has_only_slow_tests


@pytest.mark.parametrize(
    "source",
    [
        "pytestmark = pytest.mark.slow\n",
        '"""A docstring."""\n\npytestmark = pytest.mark.system\n',
        "pytestmark = [pytest.mark.timeout(900), pytest.mark.long]\n",
    ],
)
def test_a_plain_mark_of_the_whole_file_is_recognised(source):
    assert has_only_slow_tests(source)


@pytest.mark.parametrize(
    "source",
    [
        "@pytest.mark.slow\ndef test_one(): ...\n",
        'pytestmark = pytest.mark.long_for("postgres")\n',
        "pytestmark = pytest.mark.slow if IS_MAC else []\n",
        "class TestSome:\n    pytestmark = pytest.mark.slow\n",
        "pytestmark = pytest.mark.slow\npytestmark = []\n",
        'SUITE = """\npytestmark = pytest.mark.slow\n"""\n',
    ],
    ids=["one_test", "some_cases", "conditional", "class", "replaced", "in_string"],
)
def test_a_file_that_may_have_a_quick_test_is_imported(source):
    assert not has_only_slow_tests(source)


def test_the_makefile_selects_the_quick_tests_with_the_same_expression():
    assert f"-m '{QUICK}'" in (Path(__file__).parents[2] / "Makefile").read_text(encoding="utf-8")
