"""No name that the last release's manual shows vanishes, unless the changelog names it."""

from pathlib import Path

from tests.checks.documented_names import documented_names

ROOT = Path(__file__).parents[2]
LINES = [line.split("\t") for line in (ROOT / "tests/checks/released_names.txt").read_text().splitlines()]
RELEASED = {subject: set(names) for subject, *names in LINES}


def unannounced(present, changes):
    """Return the released subjects and names that are neither present, nor named in ``changes``."""
    lost = []
    for subject, names in RELEASED.items():
        gone = sorted(names - present[subject]) if subject in present else [subject]
        lost += [(subject, name) for name in gone if f"{name}`" not in changes]
    return lost


def test_the_changelog_names_whatever_has_vanished_since_the_last_release():
    changes = (ROOT / "CHANGELOG.md").read_text().split("\n## ")[1]
    assert unannounced(documented_names(ROOT), changes) == []


def test_a_vanished_name_of_each_kind_is_found():
    present = {subject: set(names) for subject, names in RELEASED.items()}
    lost = [
        ("recarga run", "--seed"),
        ("/v1/reservations", "POST"),
        ("keys of Top level", "slo"),
        ("recarga.run", "out"),
    ]
    for subject, name in lost:
        present[subject].remove(name)
    for subject in ("recarga sweep", "pontos/{point}/reserva", "Run.verdict"):
        del present[subject]
        lost.append((subject, subject))
    assert sorted(unannounced(present, "")) == sorted(lost)
    assert ("recarga run", "--seed") not in unannounced(present, "The option `--seed` is gone.")
