"""Draws a sequence diagram: times on the left, then the lanes, and each step in words on the right.

Rows are in order of time, but not to scale: a commit of a millisecond and a timeout of ten seconds both stay readable.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import accumulate, pairwise
from textwrap import wrap

from markupsafe import Markup, escape

from sim.report.diagram import Bar, BookedWindow, Diagram, Lane, Step
from sim.report.figures.canvas import NARROW, WIDE, Scale, Size, figure_svg
from sim.report.wording import duration, milliseconds, typeset

_LINE = 14
_HEAD = 46
"""Height of the lanes' names."""
_WINDOW_ROW = 40


@dataclass(frozen=True, slots=True)
class _Widths:
    """Widths of a diagram's parts, in pixels. Lanes shrink if their total would exceed ``lanes_max``."""

    time: int
    client: int
    node: int
    slot: int
    lanes_max: int
    letter: float


_WIDTHS = {WIDE: _Widths(70, 46, 84, 16, 540, 7.0), NARROW: _Widths(42, 16, 14, 7, 160, 6.1)}


def sequence_figures(diagram: Diagram) -> Markup:
    """Return the diagram for wide and for narrow screens."""
    return _Drawing(diagram, WIDE).svg() + _Drawing(diagram, NARROW).svg()


def step_time(step: Step, *, has_unit: bool = True) -> str:
    """Format a step's time as ``≈ 1.25 ms``; empty if only the step's place in the order is known.

    Times in seconds always have a unit.
    """
    if step.at_ms is None:
        return ""
    time = f"{milliseconds(step.at_ms)}{' ms' * has_unit}" if step.at_ms < 1000 else duration(step.at_ms / 1000)
    return f"\N{ALMOST EQUAL TO}{time}" if step.is_inferred else time


class _Drawing:
    """Renders a diagram in a given size. Elements are formatted directly, which is faster than ``canvas.element``."""

    def __init__(self, diagram: Diagram, size: Size) -> None:
        self._diagram = diagram
        self._size = size
        widths = _WIDTHS[size]
        times = [step_time(step, has_unit=size.wide) for step in diagram.steps]
        self._times = times
        self._left = max(widths.time, 6 + 6 * max(map(len, times)))
        wanted = [widths.node + lane.slots * widths.slot if lane.is_node else widths.client for lane in diagram.lanes]
        shrink = min(1.0, (widths.lanes_max + widths.time - self._left) / sum(wanted))
        edges = list(accumulate((width * shrink for width in wanted), initial=self._left))
        self._centres = [(left + right) / 2 for left, right in pairwise(edges)]
        self._slot = widths.slot * shrink
        self._text_x = edges[-1] + (8 if size.wide else 2)
        self._radius = min(11.0, widths.client * shrink / 2 - 0.5)
        letters = int((size.width - self._text_x) / widths.letter)
        self._lines = [
            wrap(typeset(step.text), letters * 7 // 8 if _is_strong(step) else letters) for step in diagram.steps
        ]
        self._tops = list(
            accumulate((_LINE * len(lines) + (11 if size.wide else 7) for lines in self._lines), initial=_HEAD + 4)
        )

    def svg(self) -> Markup:
        diagram = self._diagram
        parts = [self._lane(at, lane) for at, lane in enumerate(diagram.lanes)]
        parts += map(self._bar, sorted(diagram.bars, key=lambda bar: bar.kind != "lock"))
        parts += (self._step(at, step) for at, step in enumerate(diagram.steps))
        if not self._size.wide:
            parts.append(_text("ms", self._left - 4, _HEAD - 6, "time"))
        label = f"Sequence diagram. {diagram.title}. Its steps follow as a list."
        height = self._tops[-1]
        if diagram.windows:
            parts += self._windows(diagram.windows, height + _LINE)
            height += _WINDOW_ROW * (len(diagram.windows) + 1)
        return figure_svg(self._size, height, label, [Markup("".join(parts))])  # noqa: S704 - ``_text`` escapes

    def _windows(self, windows: Sequence[BookedWindow], top: float) -> list[str]:
        """Return a bar for each window of a double booking, with the overlap in red."""
        begin = min(window.start for window in windows)
        x = Scale(begin, max(window.end for window in windows), self._left, min(self._size.width - 8, 640))
        shared_from = x(max(window.start for window in windows))
        shared_width = x(min(window.end for window in windows)) - shared_from
        parts = []
        for row, window in enumerate(windows):
            y = top + row * _WINDOW_ROW
            parts.append(_text(window.words, self._left, y + 10, "words strong"))
            parts.append(_rect(x(window.start), y + 16, x(window.end) - x(window.start), _LINE, "booked"))
            parts.append(_rect(shared_from, y + 16, shared_width, _LINE, "overlap"))
        bottom = top + len(windows) * _WINDOW_ROW
        return [*parts, _text("Red: the windows overlap", self._left, bottom + 8, "words")]

    def _x(self, lane: int, slot: int) -> float:
        return self._centres[lane] + (slot - (self._diagram.lanes[lane].slots - 1) / 2) * self._slot

    def _y(self, step: int) -> float:
        return self._tops[step] + 12

    def _lane(self, at: int, lane: Lane) -> str:
        x = self._centres[at]
        bottom = self._tops[-1]
        if not lane.is_node:
            circle = f'<circle cx="{x:.1f}" cy="{_HEAD - 12}" r="{self._radius:.1f}" class="client"/>'
            return f'<path d="M{x:.1f} {_HEAD - 12}V{bottom}" class="life"/>{circle}{_text(lane.name, x, _HEAD - 8, "name")}'
        width = lane.slots * self._slot + 4
        name = lane.name if len(lane.name) <= 11 else f"{lane.name[:5]}…{lane.name[-5:]}"
        band = _rect(x - width / 2, _HEAD, width, bottom - _HEAD, "node")
        if self._size.wide:
            return band + _text(name, x, _HEAD - 8, "name")
        return f'{band}<g transform="rotate(-38 {x:.1f} {_HEAD - 3})">{_text(name, x, _HEAD - 3, "name slanted")}</g>'

    def _bar(self, bar: Bar) -> str:
        x = self._x(bar.lane, bar.slot)
        width = self._slot - 2
        if bar.kind == "client":
            width = 3
        elif bar.kind == "lock":
            x = self._centres[bar.lane]
            width = self._diagram.lanes[bar.lane].slots * self._slot + 4
        top, bottom = sorted((self._y(bar.first), self._y(bar.last)))
        return _rect(x - width / 2, top, width, bottom - top, f"bar-{bar.kind}")

    def _step(self, at: int, step: Step) -> str:
        y = self._y(at)
        font = "words strong" if _is_strong(step) else "words"
        parts = [_text(self._times[at], self._left - 4, y + 4, "time")] if self._times[at] else []
        if step.kind == "heading" or not step.lanes:
            parts.append(f'<path d="M{self._left} {y}H{self._text_x - 4:.1f}" class="rule"/>')
        elif len(step.lanes) > 1:
            parts.append(self._arrow(step, y))
        elif step.kind == "fault":
            parts.append(
                f'<path d="M{self._centres[step.lanes[0]] - 5:.1f} {y - 5}l10 10m0 -10l-10 10" class="cross"/>'
            )
        elif step.kind == "journal":
            parts.append(_rect(self._x(step.lanes[0], step.slot) - 3, y - 3, 6, 6, "dot"))
        else:
            radius = 3 if not step.outcome else 5.5 if self._size.wide else 4
            parts.append(f'<circle cx="{self._x(step.lanes[0], step.slot):.1f}" cy="{y}" r="{radius}" class="dot"/>')
        parts += (_text(line, self._text_x, y + 4 + _LINE * row, font) for row, line in enumerate(self._lines[at]))
        colour = "violation" if step.is_violation else step.outcome or "neutral"
        return f'<g class="step is-{step.kind} is-{colour}">{"".join(parts)}</g>'

    def _arrow(self, step: Step, y: float) -> str:
        """Return a message's arrow, with a ring on each forwarding node.

        At the deciding node the arrow ends in the request's slot.
        """
        lanes = step.lanes
        inner = len(step.lanes) - 1 if step.kind == "request" else 0
        xs = [self._x(lane, step.slot if at == inner else 0) for at, lane in enumerate(lanes)]
        xs[1:-1] = (self._centres[lane] for lane in lanes[1:-1])
        back = 7 if xs[-1] < xs[-2] else -7
        parts = [
            f'<path d="M{xs[0]:.1f} {y}H{xs[-1] + back:.1f}" class="message"/>',
            f'<path d="M{xs[-1]:.1f} {y}l{back} -3.5v7z" class="dot"/>',
            *(f'<circle cx="{x:.1f}" cy="{y}" r="3.5" class="via"/>' for x in xs[1:-1]),
        ]
        if self._size.wide and step.label:
            # Beside the lane that asks, so that the word isn't taken for one about a node that the arrow only crosses.
            asker, other = (xs[0], xs[1]) if step.kind == "request" else (xs[-1], xs[-2])
            offset = 12 + 3 * len(step.label)
            parts.append(_text(step.label, asker + (offset if other > asker else -offset), y - 4, "on-arrow"))
            if len(xs) > 2 and step.kind == "request":
                parts.append(_text("forward", xs[1] + (36 if xs[2] > xs[1] else -36), y - 4, "on-arrow"))
        return "".join(parts)


def _is_strong(step: Step) -> bool:
    """Whether a step is a decision, a heading or a violation."""
    is_decision = step.kind == "refusal" or (step.kind == "event" and bool(step.outcome))
    return is_decision or step.kind == "heading" or step.is_violation


def _text(words: str, x: float, y: float, class_: str) -> str:
    return f'<text x="{x:.1f}" y="{y:.1f}" class="{class_}">{escape(words)}</text>'


def _rect(x: float, y: float, width: float, height: float, class_: str) -> str:
    return f'<rect x="{x:.1f}" y="{y:.1f}" width="{max(1, width):.1f}" height="{height:.1f}" class="{class_}"/>'
