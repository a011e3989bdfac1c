"""Blocks of lines for a terminal: sentences and tables, and how to shorten them to one screen."""

from collections.abc import Iterable, Sequence
from itertools import chain

from rich.console import Console
from rich.text import Text

from sim.measure.run_metadata import NO_DATA
from sim.report.text_table import Table
from sim.report.verdict import NOT_TESTED
from sim.report.wording import visible

STYLES = {"PASS": "green", "FAIL": "red", "INVALID": "yellow", NO_DATA: "dim", NOT_TESTED: "dim"}

Block = list[Text]
"""Lines that belong together, the most important first."""


def styled(lines: Iterable[str], style: str = "") -> Block:
    """Return lines in one style. Markup and control characters in the lines have no effect."""
    return [Text(visible(line), style=style) for line in lines]


def table_lines(table: Table) -> Block:
    """Return a table without its title, in aligned columns and with coloured verdicts."""
    rows = [table.columns, *table.rows]
    widths = [max(len(row[at]) for row in rows) for at in range(len(table.columns))]
    aligned = (
        "  ".join(
            cell.ljust(width) if at < table.words else cell.rjust(width)
            for at, (cell, width) in enumerate(zip(row, widths, strict=True))
        )
        for row in rows
    )
    block = styled(f"  {line}".rstrip() for line in aligned)
    for line in block:
        for verdict, style in STYLES.items():
            line.highlight_words([f"  {verdict}"], style)
    for index in sorted(table.notes, reverse=True):
        block.insert(index + 2, *styled([f"    {table.notes[index]}"]))
    return block


def fitted(blocks: Sequence[Block], lines_max: int) -> list[Block]:
    """Shorten the longest blocks until all fit into ``lines_max`` lines. A shortened block's last line says so."""
    lengths = [len(block) for block in blocks]
    while sum(lengths) > lines_max and max(lengths) > 1:
        lengths[lengths.index(max(lengths))] -= 1
    shortened = []
    for block, length in zip(blocks, lengths, strict=True):
        notice = styled([f"  … and {len(block) - length + 1:,} more lines in the details"], "dim")
        shortened.append(block if length == len(block) else block[: length - 1] + notice)
    return shortened


def print_blocks(console: Console, *blocks: Block) -> None:
    """Print blocks, and leave any wrapping to the terminal."""
    for line in chain(*blocks):
        console.print(line, soft_wrap=True)
