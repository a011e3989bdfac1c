"""Removes costs of libraries that a program pays once, and the tests a thousand times.

This changes only the process of the tests. The processes that they start use the libraries as they are.
"""

import asyncio
import os
from functools import cache, cached_property, lru_cache
from types import SimpleNamespace
from typing import Any

import typer.testing
import uvicorn.server
from fastapi._compat import ModelField
from fastapi.dependencies import models, utils

os.environ.setdefault("TEXTUAL_ANIMATIONS", "none")  # Textual's pilot waits for them after each key


def _build_validators_on_first_use() -> None:
    """FastAPI builds hundreds of validators for each node, which is half of its start. A test uses a few."""
    build = ModelField.__post_init__

    def validator(field: ModelField) -> Any:
        build(field)
        return vars(field)["_type_adapter"]

    lazy = cached_property(validator)
    lazy.__set_name__(ModelField, "_type_adapter")
    ModelField._type_adapter = lazy  # type: ignore[assignment]
    ModelField.__post_init__ = lambda _: None  # type: ignore[assignment, method-assign]


def _analyse_parameters_once() -> None:
    """Most parameters of endpoints are alike, in one node and in the next."""
    analyse = utils.analyze_param

    @lru_cache(maxsize=1024, typed=True)
    def once(path_param_names: frozenset[str], **parameter: Any) -> Any:
        return analyse(path_param_names=set(path_param_names), **parameter)

    def analysed(path_param_names: set[str], **parameter: Any) -> Any:
        try:
            return once(frozenset(path_param_names), **parameter)
        except TypeError:  # a default that can't be hashed
            return analyse(path_param_names=path_param_names, **parameter)

    utils.analyze_param = analysed  # type: ignore[assignment]


def _stop_servers_sooner() -> None:
    """Uvicorn polls every 0.1 s whether it should stop, and sleeps as long again before it waits for its connections."""
    quicker = SimpleNamespace(**vars(asyncio) | {"sleep": lambda delay_s: asyncio.sleep(delay_s / 10)})
    vars(uvicorn.server)["asyncio"] = quicker


def _build_command_lines_once() -> None:
    """Typer's runner converts all subcommands and their options for each call."""
    runner = vars(typer.testing)
    runner["_get_command"] = cache(runner["_get_command"])


def install() -> None:
    """Change the libraries."""
    _build_validators_on_first_use()
    _analyse_parameters_once()
    _stop_servers_sooner()
    _build_command_lines_once()


def forget_endpoints() -> None:
    """Clear FastAPI's caches of endpoints, which keep the nodes of earlier tests in memory."""
    for each in vars(models).values():
        if hasattr(each, "cache_clear"):
            each.cache_clear()
