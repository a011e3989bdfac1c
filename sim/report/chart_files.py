"""Writes each chart of a report's page as an SVG file that stands alone, with its title, legend and colours."""

import re
from collections.abc import Iterable
from functools import cache
from importlib.resources import files
from pathlib import Path
from textwrap import wrap
from xml.etree import ElementTree as ET

from markupsafe import Markup

from nodes.domain.ids import slug_from
from sim.errors import ReportError
from sim.records.files import replace_file
from sim.report.figures.canvas import element, text
from sim.report.figures.chart import Chart
from sim.report.wording import typeset, visible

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


def write_charts(charts: Iterable[Chart], folder: Path) -> list[Path]:
    """Write charts into a folder, in place of earlier charts, and return the files. Raises ``ReportError``."""
    try:
        folder.mkdir(exist_ok=True)
        for earlier in folder.iterdir():
            if _OWN_NAME.fullmatch(earlier.name):
                earlier.unlink()
    except OSError as error:
        raise ReportError(f"{folder}: cannot be written: {error.strerror}") from error
    paths = []
    for number, chart in enumerate(charts, 1):
        subject = re.split("[:,;(]", chart.title)[0]  # the rest of a title has figures, which differ between runs
        path = folder / f"{number:02d}-{slug_from(subject)}.svg"
        replace_file(path, visible(_document(chart)).encode(), ReportError)
        paths.append(path)
    return paths


@cache
def _style() -> str:
    """Return the charts' style sheet without CSS variables, which programs for slides don't know."""
    sheet = (files("sim.report") / "assets" / "chart.css").read_text(encoding="utf-8")
    variables, _, style = sheet.partition("}")
    for declaration in variables.splitlines():
        name, _, value = declaration.strip(" ;").partition(": ")
        style = style.replace(f"var({name})", value)
    # A legend's key is a box with a background on the page, and a filled shape here.
    return style.replace("background:", "fill:") + _OWN_STYLE


def _document(chart: Chart) -> str:
    """Return the SVG document of a chart: the title, the legend and the drawing for wide screens, one below the other."""
    drawing = ET.fromstring(f"<sizes>{visible(chart.drawing)}</sizes>")[0]  # noqa: S314 - our own drawing
    drawing_width, drawing_height = map(float, drawing.attrib["viewBox"].split()[2:])
    marks = (Markup(ET.tostring(mark, encoding="unicode")) for mark in drawing)  # noqa: S704 - the same
    parts = []
    y = _MARGIN / 2
    for line in wrap(typeset(chart.title), int(drawing_width / _HEADING_LETTER_WIDTH)):
        y += _LINE_HEIGHT
        parts.append(text(line, _MARGIN, y, "heading"))
    x = drawing_width + _MARGIN  # the first key begins a new line
    for colour, words in chart.legend:
        key_width = 2.5 * _SWATCH + _LETTER_WIDTH * len(words)
        if x + key_width > drawing_width + _MARGIN:
            x = _MARGIN
            y += _LINE_HEIGHT
        if colour:
            parts.append(element("rect", x=x, y=y - _SWATCH + 1, width=_SWATCH, height=_SWATCH, class_=colour))
        parts.append(text(words, x + 1.5 * _SWATCH, y, "key-words"))
        x += key_width
    y += _MARGIN / 2
    width = drawing_width + 2 * _MARGIN
    height = y + drawing_height + _MARGIN
    document = element(
        "svg",
        element("title", chart.title),
        element("style", _style()),
        element("rect", width=width, height=height, class_="paper"),
        *parts,
        element("g", *marks, transform=f"translate({_MARGIN} {y})"),
        xmlns="http://www.w3.org/2000/svg",
        viewBox=f"0 0 {width} {height}",
        width=width,
        height=height,
    )
    return f"{document}\n"
