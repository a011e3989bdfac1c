"""Print the names that a checkout's manual shows: ``python -m tests.checks.documented_names CHECKOUT``.

A line has a subject and its names, divided by tabs. The subjects are commands with their options and environment variables,
routes with their methods, MQTT topics, sections of a scenario with their keys, and Python names with their arguments.
"""

import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path

Names = dict[str, set[str]]


def _sections(page: Path) -> Iterator[tuple[str, str]]:
    """Yield the heading and the text of each section of a page."""
    parts = re.split(r"^##+ (.*)$", page.read_text(encoding="utf-8"), flags=re.MULTILINE)
    for heading, text in zip(parts[1::2], parts[2::2], strict=True):
        yield heading.replace("`", ""), text


def _first_cells(text: str) -> list[str]:
    return re.findall(r"^\| (`.*?) \|", text, re.MULTILINE)


def _commands(docs: Path) -> Names:
    found = {}
    for heading, text in _sections(docs / "reference/commands.md"):
        options = re.findall(r"--[a-z][\w-]*", " ".join(_first_cells(text)))
        variables = re.findall(r"\bRECARGA_[A-Z_]+", text)
        if options or heading.startswith("recarga "):
            found[heading] = {*options, *variables}
    return found


def _routes(docs: Path) -> Names:
    paths = json.loads((docs / "openapi.json").read_bytes())["paths"]
    return {path: {method.upper() for method in methods if method != "parameters"} for path, methods in paths.items()}


def _topics(docs: Path) -> Names:
    channels = json.loads((docs / "asyncapi.json").read_bytes())["channels"]
    return {channel["address"]: set() for channel in channels.values()}


def _scenario_keys(docs: Path) -> Names:
    sections = _sections(docs / "reference/scenario_keys.md")
    return {f"keys of {heading}": {cell.split("`")[1] for cell in _first_cells(text)} for heading, text in sections}


def _python_names(docs: Path) -> Names:
    found = {}
    for heading, text in _sections(docs / "reference/python_api.md"):
        name, _, in_heading = heading.removeprefix("Class ").partition("(")
        in_signature = re.findall(
            r"(?:^ {4}|\(|, )(\w+): ", "".join(re.findall(r"```python(.*?)```", text, re.DOTALL)), re.MULTILINE
        )
        found[name] = {*re.findall(r"\w+", in_heading), *in_signature}
    return found


def documented_names(checkout: Path) -> Names:
    """Return each subject of the checkout's generated reference, with the subject's names."""
    docs = checkout / "docs"
    return _commands(docs) | _routes(docs) | _topics(docs) | _scenario_keys(docs) | _python_names(docs)


if __name__ == "__main__":
    for subject, names in documented_names(Path(sys.argv[1])).items():
        print(subject, *sorted(names), sep="\t")
