"""HTML reports: shown in a notebook, a path elsewhere."""

import re
from html import escape
from pathlib import Path, PosixPath
from typing import Any

_HEIGHT_PX = 640
_OWN_ANCHORS = '<base href="about:srcdoc">'
"""A tag for the page's head, without which a link to a section would open the notebook's own address in the frame."""
_FILE_LINK = re.compile(r' href="(?!#|[a-z]+:)[^"]*"')
"""Pattern of links to files beside the page, which a notebook can't reach.

The target is removed; the link's text stays.
"""


class Page(PosixPath):
    """The path of an HTML page. As the result of a notebook's cell, the page is displayed."""

    owner: Any = None
    """An object that must live as long as the page: the page's temporary folder."""

    def _repr_html_(self) -> str | None:
        """Return the page in an iframe, so that the page's styles and scripts don't reach the notebook."""
        if not self.is_file():
            return None
        text = _FILE_LINK.sub("", self.read_text(encoding="utf-8"))
        page = escape(text.replace("<head>", f"<head>{_OWN_ANCHORS}", 1))
        return (
            f'<iframe srcdoc="{page}" sandbox="allow-scripts allow-popups" title="{escape(self.name)}"'
            f' style="width: 100%; height: {_HEIGHT_PX}px; border: 1px solid #8884"></iframe>'
        )


def page_at(path: Path, owner: Any) -> Page:
    """Return a page that keeps ``owner`` alive."""
    page = Page(path)
    page.owner = owner
    return page
