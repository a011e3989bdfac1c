"""The script and the style of a run's view, to be written into a page."""

from functools import cache
from importlib.resources import files

from jinja2 import Environment

from nodes.web.libraries import require_libraries
from nodes.web.modules import join_modules

_OWN_MODULES = ("charts", "elements", "live", "map", "network", "replay", "view", "words")
_MODULES = (
    *(f"sim/report/watch/assets/{name}" for name in _OWN_MODULES),
    "nodes/web/static/js/core/map/projection",
)


@cache
def script(entry: str) -> str:
    """Return the module ``live`` or ``replay``, joined with its imports. The script needs uPlot."""
    return join_modules({name: _read(f"{name}.js") for name in _MODULES}, f"sim/report/watch/assets/{entry}")


def style() -> str:
    """Return the view's style sheet, which uses the colours of the report's style sheet."""
    return _read("sim/report/watch/assets/view.css")


def live_page(name: str) -> str:
    """Return the page of the live view of a scenario."""
    require_libraries()
    template = Environment(autoescape=True).from_string(_read("sim/report/watch/assets/live.html"))
    return template.render(name=name, read=_read, style=style(), script=script("live"))


def _read(path: str) -> str:
    package, _, within = path.partition("/")
    return (files(package) / within).read_text(encoding="utf-8")
