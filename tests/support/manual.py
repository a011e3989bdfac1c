"""Reads the manual: the OpenAPI document, and the blocks of a tutorial."""

import re
from pathlib import Path

import orjson

DOCUMENT = orjson.loads((Path(__file__).parents[2] / "docs" / "openapi.json").read_bytes())
TUTORIALS = Path(__file__).parents[2] / "docs/tutorials"


def blocks(name: str) -> list[tuple[str, str]]:
    return re.findall(r"^```(\w*)\n(.*?)^```$", (TUTORIALS / name).read_text("utf-8"), re.MULTILINE | re.DOTALL)


def missing(shown: str, printed: str) -> list[str]:
    """Return what the page shows but wasn't printed. Numbers may differ, because a seed's run changes with the code."""

    def wording(text: str) -> str:
        words = " ".join(re.sub(r"\d+(?:[.,]\d+)*", "0", text).split())
        return words.replace("(0 % to 0 %)", "± 0 %")  # the numbers decide whether a share's interval is cut

    return [part for part in re.split(r"[…\n]", shown) if wording(part) not in wording(printed)]
