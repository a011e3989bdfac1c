"""Recognises the test files without a quick test, so that ``make test`` need not import them."""

import re

QUICK = "not (long or slow or system)"
"""The marker expression of ``make test``."""

_MARK = r"pytest\.mark\.\w+(?:\([^()\n]*\))?"
_PLAIN_MARKS = re.compile(rf"^pytestmark = (?:{_MARK}|\[{_MARK}(?:, {_MARK})*\])$", re.MULTILINE)
_NOT_QUICK = re.compile(r"(?:= |\[|, )pytest\.mark\.(?:long|slow|system)(?:$|,|\])")


def has_only_slow_tests(source: str) -> bool:
    """Whether the source of a test file marks all its tests as slow, system or long.

    Only a single, unconditional ``pytestmark`` on one line counts. In case of doubt the answer is False,
    and pytest imports the file and looks at the marks itself.
    """
    marks = _PLAIN_MARKS.search(source)
    if marks is None or source.count("pytestmark") > 1:
        return False
    before = source[: marks.start()]
    is_in_string = before.count('"""') % 2 == 1 or "'''" in before
    return not is_in_string and _NOT_QUICK.search(marks[0]) is not None
