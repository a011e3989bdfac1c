"""Print the lines that a release adds to ``released_names.txt``: ``python tests/list_released_names.py CHECKOUT``.

A line has a module and its names; those with a leading dot are members of the class before them. Arguments look as in a
definition, and ``=`` stands for a default. Other lines have a route and its methods, or ``$``, a command, its options and
its environment variables. What an earlier release has put into the list is left out.
"""

import ast
import inspect
import json
import sys
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path
from typing import Any

LIST = Path(__file__).with_name("released_names.txt")


def listed() -> Iterator[tuple[str, str, str]]:
    """Yield the subject, the name (``Class.member`` for members) and the arguments of everything in the list."""
    for line in LIST.read_text().splitlines():
        if line.startswith("#"):
            continue
        subject, _, names = line.partition(":")
        yield subject, "", ""
        class_name = ""
        for each in names.split():
            name, bracket, arguments = each.partition("(")
            if name.startswith("."):
                name = class_name + name
            else:
                class_name = name
            yield subject, name, bracket + arguments


def commands_and_routes(checkout: Path) -> dict[str, list[str]]:
    """Return the commands with their options and environment variables, and the routes with their methods."""
    import typer

    paths = json.loads((checkout / "docs/openapi.json").read_text())["paths"]
    found = {path: [each.upper() for each in methods if each != "parameters"] for path, methods in paths.items()}
    commands: list[tuple[str, Any]] = [("$ recarga", typer.main.get_command(import_module("sim.cli").app))]
    for name, command in commands:
        options = [each for option in command.params for each in option.opts + option.secondary_opts if each[0] == "-"]
        found[name] = options + [f"${option.envvar}" for option in command.params if option.envvar]
        commands += [(f"{name} {word}", each) for word, each in getattr(command, "commands", {}).items()]
    return found


def _defined(body: list[ast.stmt]) -> Iterator[str]:
    for node in body:
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
            yield node.name
        elif isinstance(node, ast.Assign | ast.AnnAssign):
            yield from (each.id for each in ast.walk(node) if isinstance(each, ast.Name) and _is_set(each))


def _is_set(node: ast.Name | ast.Attribute) -> bool:
    return isinstance(node.ctx, ast.Store)


def _classes(body: list[ast.stmt]) -> dict[str, ast.ClassDef]:
    return {each.name: each for each in body if isinstance(each, ast.ClassDef)}


def _members(node: ast.ClassDef, classes: dict[str, ast.ClassDef]) -> Iterator[str]:
    """Yield what a class defines or sets on ``self``, and what it inherits from private classes."""
    yield from (each for each in _defined(node.body) if each not in {"model_config", "model_post_init"})
    attributes = [each for each in ast.walk(node) if isinstance(each, ast.Attribute) and _is_set(each)]
    yield from (each.attr for each in attributes if ast.unparse(each.value) == "self")
    for base in map(ast.unparse, node.bases):
        if base.startswith("_") and base in classes:
            yield from _members(classes[base], classes)


def _arguments(function: Any) -> str:
    if not (inspect.isclass(function) or inspect.isroutine(function)) or getattr(function, "_is_protocol", False):
        return ""
    if not str(getattr(function, "__module__", "")).startswith(("nodes", "sim.", "recarga")):
        return ""
    if inspect.isclass(function) and hasattr(function, "__members__"):  # an enumeration
        return ""
    if hasattr(function, "model_rebuild"):
        function.model_rebuild()
    try:
        parameters = inspect.signature(function).parameters.values()
    except ValueError:  # inherited from a built-in class
        return ""
    names = list(parameters)
    if names and names[0].name == "self":
        del names[0]
    if any(each.kind == each.POSITIONAL_ONLY for each in names):
        return ""
    stars = {inspect.Parameter.VAR_POSITIONAL: "*", inspect.Parameter.VAR_KEYWORD: "**"}
    written: list[str] = []
    for each in names:
        is_private_field = inspect.isclass(function) and each.name[0] == "_" and each.default is not each.empty
        if (is_private_field or each.kind == each.KEYWORD_ONLY) and not any(name[0] == "*" for name in written):
            written.append("*")
        if not is_private_field:
            written.append(stars.get(each.kind, "") + each.name + ("" if each.default is each.empty else "="))
    return f"({','.join(written).removesuffix('*').removesuffix(',')})"


def _new_names(module_name: str, file: Path, known: set[tuple[str, str, str]]) -> Iterator[str]:
    body = ast.parse(file.read_text()).body
    module = import_module(module_name)
    classes = _classes(body)
    names = [*_defined(body), *vars(module).get("__all__", ())]
    for name in dict.fromkeys(each for each in names if each[0] != "_" and each != "TYPE_CHECKING"):
        if not hasattr(module, name):  # deleted after use
            continue
        value = getattr(module, name)
        if inspect.isclass(value) and value.__module__.startswith(f"{module_name}._"):  # only exported here
            classes |= _classes(ast.parse(inspect.getsource(inspect.getmodule(value))).body)
        members = dict.fromkeys(_members(classes[name], classes) if name in classes else ())
        written = [(f".{each}", _arguments(getattr(value, each, None))) for each in members if each[0] != "_"]
        new = [each + arguments for each, arguments in written if (module_name, name + each, arguments) not in known]
        if (module_name, name, _arguments(value)) not in known:
            yield name + _arguments(value)
        elif new:
            yield name
        yield from new


def main(checkout: Path) -> None:
    sys.path[0] = str(checkout)
    known = set(listed())
    known |= {(subject, name, "") for subject, name, _ in known}
    found = {}
    for file in sorted(each for top in ("nodes", "sim", "recarga") for each in (checkout / top).rglob("*.py")):
        name = ".".join(file.relative_to(checkout).with_suffix("").parts).removesuffix(".__init__")
        if "._" not in name.removesuffix(".__main__"):
            found[name] = list(_new_names(name, file, known))
    for subject, names in commands_and_routes(checkout).items():
        found[subject] = [each for each in names if (subject, each, "") not in known]
    for subject, names in found.items():
        if names or (subject, "", "") not in known:
            print(" ".join([f"{subject}:", *names]))


if __name__ == "__main__":
    main(Path(sys.argv[1]).resolve())
