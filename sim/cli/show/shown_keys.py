"""``recarga show --keys``: the keys of scenario files."""

from dataclasses import asdict
from textwrap import fill

from sim.cli.terminal import BadOption, console, say
from sim.scenario.keys.listing import sections

_INDENT = "    "


def show_keys(text: str, *, json: bool) -> None:
    """Print the keys whose path or description contains all words of ``text``; all keys if ``text`` is empty."""
    words = text.lower().split()
    found = [
        key
        for section in sections()
        for key in section.keys
        if all(word in f"{key.path} {key.description}".lower() for word in words)
    ]
    if not found:
        raise BadOption(f"recarga show --keys: no key or description has {text!r}")
    for key in found:
        if json:
            say(event="key", **asdict(key))
            continue
        default = "; required" if key.is_required else f"; default {key.default}" if key.default else ""
        console().print(f"{key.path}: {key.type_and_range}{default}")
        example = f" Example: {key.example}" if key.example else ""
        text = f"{key.description}{example}".replace("`", "")
        for line in text.splitlines():
            console().print(fill(line, console().width, initial_indent=_INDENT, subsequent_indent=_INDENT))
