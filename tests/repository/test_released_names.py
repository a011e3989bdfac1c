"""Programs written for a release work: every released name, member, argument, command and route is still there."""

import dis
import subprocess
import sys
from collections.abc import Callable
from enum import EnumType
from functools import cache, reduce
from importlib import import_module
from inspect import getattr_static, isclass, isfunction, signature, unwrap
from pathlib import Path
from pkgutil import resolve_name
from typing import Any

import pytest
from pydantic import BaseModel

import sim  # noqa: F401 - gives the hook its tables
from nodes.deprecated.import_hook import (
    ARGUMENTS,
    MODULES,
    NAMES,
    PORTS,
    REMOVED,
    REQUEST_ARGUMENTS,
    find_released,
)
from tests.checks.list_released_names import commands_and_routes, listed, new_python_names

pytestmark = pytest.mark.filterwarnings("ignore:.* is deprecated. .*:DeprecationWarning")


LISTED = list(listed())
RELEASED_MODULES = {subject for subject, _, _ in LISTED if subject[0] not in "$/"}
RELEASED = [
    (subject, name, arguments.removeprefix("("))
    for subject, name, arguments in LISTED
    if name and subject in RELEASED_MODULES
]


def test_every_released_command_option_and_route_exists():
    present = commands_and_routes(Path(__file__).parents[2])
    missing = [
        f"{subject} {name}"
        for subject, name, _ in LISTED
        if subject not in RELEASED_MODULES and (subject not in present or (name and name not in present[subject]))
    ]
    assert not missing, "\n".join(missing)


def test_a_release_adds_only_the_python_names_that_the_reference_documents(tmp_path: Path):
    reference = tmp_path / "docs/reference/python_api.md"
    reference.parent.mkdir(parents=True)
    reference.write_text("## `recarga.scenarios`\n## Class `Run`\n### `Run.verdict`\n### `Run.table(name, library)`\n")
    known = {("recarga", "Run", ""), ("recarga", "Run.verdict", "")}
    assert list(new_python_names(tmp_path, known)) == ["scenarios()", "Run", ".table(name,library=)"]


def test_nothing_more_is_ever_removed():
    assert REMOVED.keys() <= {"sim.audit.planted_bugs.bug:PlantedBug.edits"}


def test_every_released_module_can_be_imported():
    assert all(import_module(module) for module in sorted(RELEASED_MODULES))


def test_every_released_name_can_be_imported():
    missing = [
        f"{module}:{name}"
        for module, name, _ in RELEASED
        if "." not in name and f"{module}:{name}" not in REMOVED and not hasattr(import_module(module), name)
    ]
    assert not missing, "\n".join(missing)


def test_a_star_import_gives_the_released_names():
    missing = []
    for module in sorted((MODULES.keys() | NAMES.keys()) & RELEASED_MODULES):
        imported: dict[str, object] = {}
        exec(f"from {module} import *", imported)
        names = {name for each, name, _ in RELEASED if each == module and "." not in name} - imported.keys()
        missing += [f"{module}:{name}" for name in names if f"{module}:{name}" not in REMOVED]
    assert not missing, "\n".join(missing)


def test_every_released_member_exists():
    missing = []
    for module, name, _ in RELEASED:
        class_name, _, member = name.partition(".")
        if member and not {f"{module}:{class_name}", f"{module}:{name}"} & REMOVED.keys():
            owner = getattr(import_module(module), class_name)
            successor = getattr(getattr_static(owner, member, None), "successor", member).partition(".")[0]
            if not hasattr(owner, successor) and not any(successor in _attributes(cls) for cls in owner.__mro__):
                missing.append(f"{module}:{name}")
    assert not missing, "\n".join(missing)


@cache
def _attributes(cls: type) -> set[str]:
    """Return the fields of a class, and the attributes that its own methods set."""
    functions = [unwrap(each) for each in vars(cls).values() if isfunction(each)]
    stored = {step.argval for each in functions for step in dis.get_instructions(each) if step.opname == "STORE_ATTR"}
    return stored | set(getattr(cls, "model_fields", ())) | set(getattr(cls, "__annotations__", ()))


def test_every_released_function_takes_its_released_arguments():
    refused = []
    for module, name, arguments in RELEASED:
        class_name = name.partition(".")[0]
        if arguments and not {f"{module}:{class_name}", f"{module}:{name}", f"{module}:{name}()"} & REMOVED.keys():
            function = reduce(getattr, name.split("."), import_module(module))
            try:
                _bind(function, arguments.removesuffix(")").split(","), _renamed_arguments(module, function))
            except TypeError as error:
                refused.append(f"{module}:{name}: {error}")
    assert not refused, "\n".join(refused)


LAST_RELEASED_LENGTHS = {"PointRow": 24, "ReservationRow": 20, "Transaction": 25}
"""The tuples whose lengths differ between releases, with the length in the last release."""


def test_every_released_tuple_unpacks_into_its_released_fields():
    lengths = {}
    for module, name, arguments in RELEASED:
        record = getattr(import_module(module), name, None)
        if arguments and isclass(record) and issubclass(record, tuple):
            lengths[record] = LAST_RELEASED_LENGTHS.get(record.__name__, len(arguments.split(",")))
    assert {"Gauge", "Fault"} <= {record.__name__ for record in lengths}
    assert {record: len(record._fields) for record in lengths} == lengths


def test_an_argument_in_another_position_is_noticed():
    with pytest.raises(TypeError, match="another order"):
        _bind(lambda first, new=0, second=0: (first, new, second), ["first", "second="], {})


def _bind(function: Callable[..., Any], arguments: list[str], renamed: dict[str, str]) -> None:
    """Raise ``TypeError`` unless a function takes these arguments by name and by position, and needs no others."""
    if isclass(function) and issubclass(function, BaseModel):
        # Until a model with ``defer_build`` is used, it shows the signature of a base class, or one that takes anything.
        function.model_rebuild()
    if isinstance(function, EnumType):  # the arguments are Python's own, and differ between its versions
        assert all(function(value=member.value) is member for member in function)
        return
    parameters = signature(function)
    receiver = ["self"] if next(iter(parameters.parameters), "") == "self" else []
    by_position = list(receiver)
    by_name: dict[str, str] = {}
    needed: dict[str, str] = {}
    has_only_names = False
    for each in filter(None, arguments):
        name = each.removesuffix("=")
        if each.startswith("*"):
            has_only_names = True
            continue
        for present in renamed.get(name, name).split():
            by_name[present] = name
            if not each.endswith("="):
                needed[present] = name
        if not has_only_names:
            by_position.append(renamed.get(name, name).split()[0])
    parameters.bind(*receiver, **by_name)
    parameters.bind(*receiver, **needed)
    bound = parameters.bind_partial(*by_position).arguments
    if any(name != value for name, value in bound.items() if isinstance(value, str)):
        raise TypeError(f"another order: {list(bound)}")


def _renamed_arguments(released_module: str, function: Any) -> dict[str, str]:
    if isclass(function):
        function = function.__init__
    module = getattr(function, "__module__", "")
    name = getattr(function, "__qualname__", "")
    tables = [ARGUMENTS] if module == released_module else [ARGUMENTS, REQUEST_ARGUMENTS]
    entries = [entry for table in tables for entry in table.get(module, {}).items()]
    return next((renamed for names, renamed in entries if name in names.split()), {})


def test_an_old_path_gives_the_same_object_and_says_what_to_write_instead():
    from nodes.actors.node_actor import NodeActor

    with pytest.warns(
        DeprecationWarning, match=r"nodes\.actors\.server\.Server .* use nodes\.actors\.node_actor\.NodeActor"
    ):
        from nodes.actors.server import Server
    assert Server is NodeActor


def test_a_renamed_method_works_under_its_old_name():
    from nodes.cluster.peers.circuit_breaker import Breaker

    breaker = Breaker(failures_max=1, pause_s=1, pause_s_max=1)
    with pytest.warns(DeprecationWarning, match="Breaker.hopeful is deprecated: use retry_now") as caught:
        breaker.hopeful()
    assert caught[0].filename == __file__
    Breaker.hopeful(breaker)


def test_a_renamed_attribute_can_be_read_and_set_under_its_old_name():
    from nodes.clients.network import Listed

    listed = Listed(items=[1], away=["server2"])
    assert (listed.away, listed.errors) == (["server2"], ["server2"])
    listed.away = []
    assert listed.errors == []


def test_a_renamed_argument_works_under_its_old_name():
    from nodes.actors.mailbox import Mailbox

    with pytest.warns(DeprecationWarning, match=r"Mailbox\.__init__\(gate=\) is deprecated: use backpressure="):
        assert len(Mailbox(print, gate=None, call_soon=print, capacity=1, burst=1)) == 0


def test_arguments_of_request_functions_work_for_programs_that_import_them_from_their_old_paths():
    from nodes.actors.answer_book import Entry
    from nodes.actors.envelope import Envelope

    assert Entry(kept="response", segment=1).cached == "response"
    assert Envelope("request", "reply", 1.0, looked=True).read_ended


def test_a_record_takes_its_arguments_in_their_old_order():
    from nodes.domain.reservation import Reservation

    found = Reservation("r1", "p1", "ana", "RESERVED", 1_000, 2_000, 189, "BRL", 900, 1, 2, trip_id="t1")
    assert (found.price_per_kwh_minor, found.created_ms, found.seq, found.released_ms) == (189, 900, 2, None)


def test_a_subclass_may_override_a_method_under_its_old_name():
    from sim.background.misbehaving_client import MisbehavingClient

    class Counting(MisbehavingClient):
        def come(self) -> Any:
            return "overridden", super().come

    overridden, original = Counting.__new__(Counting).run()
    assert overridden
    assert original.__func__ is MisbehavingClient.run


def test_an_object_may_implement_a_port_with_methods_under_their_old_names():
    from sim.experiments.running import Running

    class ReleasedEngine:
        def renew(self) -> str:
            return "renewed"

    engine = ReleasedEngine()
    Running(schedule=None, engine=engine, results=None, on_news=print)
    assert engine.restart() == "renewed"


def test_the_ports_name_arguments_that_exist():
    for module, functions in PORTS.items():
        for name, ports in functions.items():
            parameters = signature(reduce(getattr, name.split("."), import_module(module))).parameters
            assert {argument.rstrip("[]()") for argument in ports} <= parameters.keys()
            assert all(isclass(resolve_name(port)) for port in ports.values())


def test_every_renamed_argument_exists():
    for table in (ARGUMENTS, REQUEST_ARGUMENTS):
        for module, functions in table.items():
            for names, renamed in functions.items():
                for name in names.split():
                    parameters = signature(reduce(getattr, name.split("."), import_module(module))).parameters
                    assert {each for present in renamed.values() for each in present.split()} <= parameters.keys()


def test_an_unknown_name_of_an_old_module_is_an_import_error():
    with pytest.raises(ImportError, match="Missing"):
        from nodes.actors.server import Missing  # noqa: F401


KEPT_NAMES = {"nodes.actors.mailbox:Deadlines"}
"""Internal names that keep working at their former place."""


def test_the_tables_name_only_what_was_released():
    names = {f"{module}:{name}" for module, name, _ in RELEASED}
    assert MODULES.keys() <= RELEASED_MODULES
    assert {f"{module}:{name}" for module, renamed in NAMES.items() for name in renamed} <= names | KEPT_NAMES
    assert {each.removesuffix("()") for each in REMOVED} <= names
    assert all(find_released(module, name) for module, renamed in NAMES.items() for name in renamed)


@pytest.mark.slow
def test_present_names_are_imported_without_a_warning():
    run = [sys.executable, "-W", "error", "-c", "import sim.cli, nodes.cli, nodes.node, nodes.application"]
    assert subprocess.run(run, capture_output=True, text=True, check=False).stderr == ""
