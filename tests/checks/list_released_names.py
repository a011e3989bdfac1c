"""Print the lines that a release adds to ``released_names.txt``: ``python tests/checks/list_released_names.py CHECKOUT``.

A line has a module and its names; those with a leading dot are members of the class before them. Arguments look as in a
definition, and ``=`` stands for a default. Other lines have a route and its methods, or ``$``, a command, its options and
its environment variables. What an earlier release has put into the list is left out, and so is every Python name
that ``docs/reference/python_api.md`` doesn't document.
"""

import inspect
import json
import re
import sys
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path
from typing import Any

LIST = Path(__file__).with_name("released_names.txt")
_HEADING = re.compile(r"^##+ (?:Class )?`(?:recarga\.)?(\w+)(?:\.(\w+))?", re.MULTILINE)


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


def _arguments(function: Any) -> str:
    """Return the arguments of a function or method. The reference documents no constructor."""
    if not inspect.isfunction(function):
        return ""
    stars = {inspect.Parameter.VAR_POSITIONAL: "*", inspect.Parameter.VAR_KEYWORD: "**"}
    written: list[str] = []
    for parameter in inspect.signature(function).parameters.values():
        if parameter.kind == parameter.POSITIONAL_ONLY:  # the list has no notation for these
            return ""
        if parameter.kind == parameter.KEYWORD_ONLY and not any(name[0] == "*" for name in written):
            written.append("*")
        if parameter.name != "self":
            default = "" if parameter.default is parameter.empty else "="
            written.append(stars.get(parameter.kind, "") + parameter.name + default)
    return f"({','.join(written)})"


def new_python_names(checkout: Path, known: set[tuple[str, str, str]]) -> Iterator[str]:
    """Yield the names and members of ``recarga`` that have a heading in the reference, and aren't known yet."""
    reference = (checkout / "docs/reference/python_api.md").read_text()
    members: dict[str, list[str]] = {}
    for name, member in _HEADING.findall(reference):
        members.setdefault(name, []).extend([member] if member else [])
    for name, documented in members.items():
        value = getattr(import_module("recarga"), name)
        written = [(f".{member}", _arguments(getattr(value, member, None))) for member in documented]
        new = [
            member + arguments for member, arguments in written if ("recarga", name + member, arguments) not in known
        ]
        if ("recarga", name, _arguments(value)) not in known:
            yield name + _arguments(value)
        elif new:
            yield name
        yield from new


def main(checkout: Path) -> None:
    sys.path[0] = str(checkout)
    known = set(listed())
    known |= {(subject, name, "") for subject, name, _ in known}
    found = {"recarga": list(new_python_names(checkout, known))}
    for subject, names in commands_and_routes(checkout).items():
        found[subject] = [each for each in names if (subject, each, "") not in known]
    for subject, names in found.items():
        if names or (subject, "", "") not in known:
            print(" ".join([f"{subject}:", *names]))


if __name__ == "__main__":
    main(Path(sys.argv[1]).resolve())
