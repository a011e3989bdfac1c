"""Writes each chart of a report's page as an SVG file that stands alone, with its title, legend and colours.

The charts are taken from the rendered page, because only the templates know their titles and legends.
"""

import html
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from textwrap import wrap
from typing import NamedTuple

from markupsafe import Markup

from nodes.domain.ids import slug_from
from sim.errors import ReportError
from sim.records.files import replace_file
from sim.report.figures.canvas import NARROW, element, text

_FIGURE = re.compile(r'<figure(?! class="sequence").*?</figure>', re.DOTALL)
"""A figure that is no sequence diagram."""
_HEADING = re.compile(r"<h3>(.*?)</h3>", re.DOTALL)
_LEGEND = re.compile(r'<ul class="legend.*?</ul>', re.DOTALL)
_LEGEND_ITEM = re.compile(r'<li>(?:<i class="([^"]*)"[^>]*></i>)?(.*?)</li>', re.DOTALL)
_DRAWING = re.compile(
    r'(?:<h4>([^\n]*?)</h4>)?(<svg [^>]*?viewBox="0 0 ([\d.]+) ([\d.]+)"[^>]*>)(.*?)</svg>', re.DOTALL
)
"""An ``svg`` element, with its own heading if it is one of several panels."""
_STYLE = re.compile(r"<style>(.*?)</style>", re.DOTALL)
_NOT_ON_SLIDES = re.compile(r"/\*.*?\*/|@media[^{]*\{(?:[^{}]*\{[^{}]*\})*\s*\}", re.DOTALL)
"""Comments, and the rules for dark screens, phones and printers."""
_RULE = re.compile(r"([^{}]+)\{([^{}]*)\}")
_VARIABLE = re.compile(r"var\((--[\w-]+)\)")
_OWN_NAME = re.compile(r"\d{2,}-[a-z0-9-]+\.svg")
_OWN_STYLE = (
    "svg { font-family: Helvetica, Arial, sans-serif; } svg .paper { fill: #fff; } "
    "svg .heading { font-size: 18px; font-weight: 600; } svg .key-words { font-size: 14px; }"
)
_MARGIN = 24.0
_LINE_HEIGHT = 24.0
_SWATCH = 12.0
_HEADING_LETTER_WIDTH = 11.5
_LETTER_WIDTH = 8.5


class _Chart(NamedTuple):
    title: str
    legend: list[tuple[str, str]]
    """The CSS class of each key's colour, which may be empty, and the key's words."""
    width: float
    height: float
    drawing: Markup


def write_charts(page: str, folder: Path) -> list[Path]:
    """Write the charts of a page into a folder, in place of earlier charts, and return the files. Raises ``ReportError``."""
    try:
        folder.mkdir(exist_ok=True)
        for earlier in folder.iterdir():
            if _OWN_NAME.fullmatch(earlier.name):
                earlier.unlink()
    except OSError as error:
        raise ReportError(f"{folder}: cannot be written: {error.strerror}") from error
    rules = _rules_of(page)
    paths = []
    for number, chart in enumerate(_charts_of(page), 1):
        subject = re.split("[:,;(]", chart.title)[0]  # the rest of a title has figures, which differ between runs
        path = folder / f"{number:02d}-{slug_from(subject)}.svg"
        replace_file(path, _document(chart, rules).encode(), ReportError)
        paths.append(path)
    return paths


def _charts_of(page: str) -> Iterator[_Chart]:
    """Yield the charts in the page's order, without their versions for phones."""
    for figure in _FIGURE.findall(page):
        heading = " ".join(_HEADING.findall(figure)[:1])
        keys = _LEGEND_ITEM.findall("".join(_LEGEND.findall(figure)))
        legend = [(colour, _plain(words)) for colour, words in keys]
        for panel, start_tag, width, height, content in _DRAWING.findall(figure):
            if f"figure-{NARROW.name}" not in start_tag:
                title = _plain(f"{heading} of {panel.replace(' <small>', ': ')}" if panel else heading)
                yield _Chart(title, legend, float(width), float(height), Markup(content))  # noqa: S704 - our own page


def _plain(markup: str) -> str:
    return " ".join(html.unescape(re.sub("<[^>]*>", "", markup)).split())


def _rules_of(page: str) -> list[tuple[str, str]]:
    """Return the selectors and declarations of the page's light style. Programs for slides know no CSS variables."""
    style = _NOT_ON_SLIDES.sub("", "".join(_STYLE.findall(page)))
    values = dict(re.findall(r"(--[\w-]+): ([^;]+);", style))
    resolved = _VARIABLE.sub(lambda variable: values.get(variable[1], "initial"), style)
    return [(selector.strip(), declarations.strip()) for selector, declarations in _RULE.findall(resolved)]


def _style_for(chart: _Chart, rules: Sequence[tuple[str, str]]) -> str:
    """Return the rules that concern a chart. A key is a box with a background on the page, and a filled shape here."""
    classes = set(" ".join(re.findall(r'class="([^"]*)"', chart.drawing)).split())
    colours = {colour for colour, _ in chart.legend}
    lines = []
    for selector, declarations in rules:
        named = set(re.findall(r"\.([\w-]+)", selector))
        if selector == "svg text" or named & classes:
            lines.append(f"{selector} {{ {declarations} }}")
        if background := re.search(r"background: (#\w+)", declarations):
            lines += (f".key-{colour} {{ fill: {background[1]}; }}" for colour in sorted(named & colours))
    return "\n".join([*lines, _OWN_STYLE])


def _document(chart: _Chart, rules: Sequence[tuple[str, str]]) -> str:
    """Return the SVG document of a chart: the title, the legend and the drawing, one below the other."""
    parts = []
    y = _MARGIN / 2
    for line in wrap(chart.title, int(chart.width / _HEADING_LETTER_WIDTH)):
        y += _LINE_HEIGHT
        parts.append(text(line, _MARGIN, y, "heading"))
    x = chart.width + _MARGIN  # the first key begins a new line
    for colour, words in chart.legend:
        key_width = 2.5 * _SWATCH + _LETTER_WIDTH * len(words)
        if x + key_width > chart.width + _MARGIN:
            x = _MARGIN
            y += _LINE_HEIGHT
        if colour:
            parts.append(element("rect", x=x, y=y - _SWATCH + 1, width=_SWATCH, height=_SWATCH, class_=f"key-{colour}"))
        parts.append(text(words, x + 1.5 * _SWATCH, y, "key-words"))
        x += key_width
    y += _MARGIN / 2
    width = chart.width + 2 * _MARGIN
    height = y + chart.height + _MARGIN
    document = element(
        "svg",
        element("title", chart.title),
        element("style", _style_for(chart, rules)),
        element("rect", width=width, height=height, class_="paper"),
        *parts,
        element("g", chart.drawing, transform=f"translate({_MARGIN} {y})"),
        xmlns="http://www.w3.org/2000/svg",
        viewBox=f"0 0 {width} {height}",
        width=width,
        height=height,
    )
    return f"{document}\n"
