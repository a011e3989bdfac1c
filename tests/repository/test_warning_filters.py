"""Which warnings fail a test (``filterwarnings`` in pyproject.toml)."""

import warnings

import pytest


def warn(category, module):
    warnings.warn_explicit("made for the test", category, f"{module}.py", 1, module=module)


@pytest.mark.parametrize("category", [DeprecationWarning, FutureWarning, UserWarning])
@pytest.mark.parametrize("module", ["simpy.core", "fastapi"])
def test_a_librarys_warning_about_its_own_code_is_only_shown(monkeypatch, category, module):
    shown = []
    monkeypatch.setattr(warnings, "showwarning", lambda message, *_: shown.append(str(message)))
    warn(category, module)
    assert shown == ["made for the test"]


@pytest.mark.parametrize(
    ("category", "module"), [(UserWarning, "sim.city.city"), (UserWarning, "nodes"), (ResourceWarning, "asyncio")]
)
def test_a_warning_about_our_code_or_a_leak_is_an_error(category, module):
    with pytest.raises(category):
        warn(category, module)
