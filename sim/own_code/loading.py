"""Loads a strategy, a behaviour or a check, and sees that the function has the form of its kind."""

import inspect
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any, Literal

from nodes.util.documents import DocumentError, Problem
from nodes.util.documents import Path as DataPath
from nodes.util.documents.own_functions import LoadingError, load_function, takes_one_argument
from sim.errors import OwnCodeError
from sim.own_code.mistakes import mistake
from sim.scenario.own_code import is_own_code
from sim.scenario.schema import Scenario

Kind = Literal["strategy", "behaviour", "check"]
BEHAVIOUR_FORM = "a behaviour is a function that yields what it waits for: def {}(car)"
_FORMS: dict[Kind, tuple[Callable[[Any], bool], str]] = {
    "strategy": (inspect.iscoroutinefunction, "a strategy is a coroutine: async def {}(attempt)"),
    "behaviour": (callable, BEHAVIOUR_FORM),  # as in SimPy, a function may return another function's generator
    "check": (
        inspect.isgeneratorfunction,
        "a check is a function that yields a sentence for each violation: def {}(run)",
    ),
}


def load(address: str, kind: Kind) -> Callable[..., Any]:
    """Run the user's file or module, and return the function. Raises ``OwnCodeError``."""
    try:
        function = load_function(address, kind)
    except LoadingError as error:
        raise OwnCodeError(str(error)) from error
    has_form, form = _FORMS[kind]
    if not has_form(function) or not takes_one_argument(function):
        raise mistake(address, form.format(address.rpartition(":")[2]), function)
    return function


def check_own_code(scenario: Scenario, locate: Callable[[DataPath, str], Problem]) -> None:
    """Load all own functions of a scenario. Raises ``DocumentError`` at the key of a function that can't be used."""

    def check_at(path: DataPath, address: str | None, kind: Kind) -> None:
        try:
            if address is not None and is_own_code(address):
                load(address, kind)
        except OwnCodeError as error:
            raise DocumentError([locate(path, str(error))]) from error

    check_at(("network", "strategy"), scenario.network.strategy, "strategy")
    for number, vehicle_class in enumerate(scenario.fleet.classes):
        check_at(("fleet", "classes", number, "behaviour"), vehicle_class.behaviour, "behaviour")
    for number, address in enumerate(scenario.checks):
        check_at(("checks", number), address, "check")


@contextmanager
def forked_workers() -> Iterator[None]:
    """Context manager in which ``multiprocessing`` forks its workers.

    A worker that is started in another way can't import a user's file, and its pool then waits for ever.
    """
    import multiprocessing

    former = multiprocessing.get_start_method(allow_none=True)
    multiprocessing.set_start_method("fork", force=True)
    try:
        yield
    finally:
        multiprocessing.set_start_method(former, force=True)
