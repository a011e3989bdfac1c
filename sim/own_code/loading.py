"""Loads a strategy, a behaviour or a check, and sees that the function has the form of its kind."""

import inspect
from collections.abc import Callable
from typing import Any, Literal

from nodes.util.own_functions import LoadingError, load_function, takes_one_argument
from sim.errors import OwnCodeError
from sim.own_code.mistakes import mistake

Kind = Literal["strategy", "behaviour", "check"]
_FORMS: dict[Kind, tuple[Callable[[Any], bool], str]] = {
    "strategy": (inspect.iscoroutinefunction, "a strategy is a coroutine: async def {}(attempt)"),
    "behaviour": (inspect.isgeneratorfunction, "a behaviour is a function that yields what it waits for: def {}(car)"),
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
