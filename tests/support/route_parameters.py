"""Lets all nodes of a worker share the declarations of their routes' parameters, and FastAPI's analysis of each.

The routes are closures of a node, so each node would repeat this work, always with the same result.
"""

import sys
from functools import cache

import fastapi
import pytest
from fastapi import routing
from fastapi.dependencies import utils


def share_route_parameters(patch: pytest.MonkeyPatch) -> None:
    """Remember the results of ``Query``, ``Path`` and ``analyze_param``, and the fields of responses."""
    modules = [module for name, module in list(sys.modules.items()) if name.startswith("nodes.")]
    for name in ("Query", "Path"):
        declare = getattr(fastapi, name)
        shared = _shared(declare)
        for module in (fastapi, *modules):
            if vars(module).get(name) is declare:
                patch.setattr(module, name, shared)
    patch.setattr(utils, "analyze_param", _cached_if_hashable(utils.analyze_param))
    patch.setattr(routing, "create_model_field", _cached_if_hashable(routing.create_model_field))


def _shared(declare):
    declared = {}

    def declare_once(*default, **options):
        key = repr((default, options))  # examples are lists, which have no hash
        if key not in declared:
            declared[key] = declare(*default, **options)
        return declared[key]

    return declare_once


def _cached_if_hashable(analyse):
    analyse_once = cache(analyse)

    def call(**given):
        parameter = {name: frozenset(value) if isinstance(value, set) else value for name, value in given.items()}
        try:
            hash(tuple(parameter.values()))
        except TypeError:
            return analyse(**given)
        return analyse_once(**parameter)

    return call
