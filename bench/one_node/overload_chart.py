"""Draws the chart of the benchmark ``overload``."""

from collections.abc import Sequence
from itertools import cycle

from matplotlib import rc_context
from matplotlib.figure import Figure

from bench.result import Row

_STYLES = (("#0072b2", "o-"), ("#d55e00", "s-"), ("#009e73", "^-"), ("#777777", "D--"))
"""Colour, marker and line of each server. The markers tell the lines apart without colour."""


def draw(rows: Sequence[Row], file: str) -> None:
    """Draw each server's decisions per second against the offered load, in the format of the file's suffix."""
    figure = Figure(figsize=(7.2, 4), layout="constrained")
    axes = figure.subplots()
    servers = dict.fromkeys(row["server"] for row in rows)
    for server, (colour, line) in zip(servers, cycle(_STYLES)):
        offered = [float(row["offered /s"]) for row in rows if row["server"] == server]
        decided = [float(row["decided /s"]) for row in rows if row["server"] == server]
        axes.plot(offered, decided, line, color=colour, label=server, markersize=5, clip_on=False)
    ticks = {float(row["offered /s"]): f"{row['offered /s']:,}\n({row['load']:g})" for row in rows}
    axes.set_xticks(list(ticks), list(ticks.values()))
    axes.set_xlabel("offered requests per second (multiple of the node's capacity)")
    axes.set_ylabel("decisions per second")
    axes.set_xlim(left=0)
    axes.set_ylim(bottom=0)
    axes.yaxis.set_major_formatter("{x:,.0f}")
    axes.grid(axis="y", color="#e5e5e5")
    axes.spines[["top", "right"]].set_visible(False)
    figure.legend(loc="outside upper center", ncols=len(servers), frameon=False)
    # Text stays text, and equal figures give equal files.
    with rc_context({"svg.fonttype": "none", "svg.hashsalt": "overload"}):
        figure.savefig(file, metadata={"Date": None})
