"""The exceptions of this package."""

from collections.abc import Iterator
from contextlib import contextmanager

from nodes.errors import RecargaError
from nodes.util.documents import DocumentError, Problem
from nodes.util.documents.parsing import START
from sim.errors import BadSweep, LaboratoryError


class Error(Exception):
    """A run, a sweep or a folder has a problem. The text names problem and place, as on the command line.

    ::

        try:
            run = recarga.open("runs/saturday")
        except recarga.Error as error:
            print(error)
    """


class ScenarioError(Error, ValueError):
    """A scenario or a setting is invalid. The text has one problem a line, each with the place and the expected value.

    ::

        >>> recarga.run("rush_hour", set={"fleet.vehicles": -1})
        recarga.ScenarioError: fleet.vehicles: expected at least 0, found -1
    """


@contextmanager
def readable_errors(in_memory: str = "") -> Iterator[None]:
    """Context manager that converts the laboratory's expected exceptions to ``Error`` and ``ScenarioError``.

    ``in_memory`` is the temporary file of a scenario given as Python objects. Line numbers in this file would mean
    nothing to the user, and are left out.
    """
    try:
        yield
    except DocumentError as error:
        raise ScenarioError("\n".join(_text(problem, in_memory) for problem in error.problems)) from None
    except BadSweep as error:
        raise ScenarioError(str(error)) from None
    except (LaboratoryError, RecargaError) as error:
        raise Error(str(error)) from error


def _text(problem: Problem, in_memory: str) -> str:
    is_option = problem.file.startswith("--set ") and (problem.line, problem.column) == START
    return f"{problem.path}: {problem.message}" if is_option or problem.file == in_memory else str(problem)
