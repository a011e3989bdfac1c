"""Editors and ``help`` can read the annotations of every public name."""

import inspect
from functools import cached_property
from typing import get_type_hints

import pytest

import recarga


@pytest.mark.parametrize("name", recarga.__all__)
def test_all_annotations_can_be_evaluated(name):
    public = getattr(recarga, name)
    get_type_hints(public)
    members = [member for _, member in inspect.getmembers(public)] if inspect.isclass(public) else [public]
    for member in members:
        function = member.func if isinstance(member, cached_property) else getattr(member, "fget", member)
        if inspect.isfunction(function):
            inspect.signature(function)
            get_type_hints(function)
