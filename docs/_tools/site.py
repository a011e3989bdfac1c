"""``python -m docs._tools.site``, or ``make docs``: build the manual as a site in ``build/site``.

The pages are written for the repository, where they may link to files outside ``docs``. The generator knows only one
folder, so this first copies the pages and those files to ``build/pages``, and adjusts the links.
"""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
PAGES = ROOT / "build/pages"
SITE = ROOT / "build/site"

_LINK = re.compile(r"(?<=\]\()(?!\w+:)[^)#\s]+")
"""The path in a Markdown link, unless it is a URL."""
_WORKER_SHIM = """\
// Browsers start no worker from a file:// URL, so the search gets its worker from a Blob.
if (location.protocol === "file:") {
  const source = new Blob([%s], { type: "text/javascript" });
  window.Worker = class extends Worker {
    constructor() { super(URL.createObjectURL(source)); }
  };
}
"""


def _place(file: Path) -> Path:
    """Return where a file of the repository is among the site's pages."""
    if file.is_relative_to(DOCS):
        return PAGES / file.relative_to(DOCS)
    place = PAGES / "repository" / file.relative_to(ROOT)
    # Browsers show a .txt file, but would download a .yaml or .cfg file.
    return place if file.suffix == ".md" else place.with_name(f"{place.name}.txt")


def _copy(file: Path) -> None:
    """Copy a file to the site's pages, and with a page all files that it links to."""
    place = _place(file)
    if place.exists():
        return
    place.parent.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(file, place)
    if file.suffix != ".md":
        return

    def adjusted(link: re.Match[str]) -> str:
        target = (file.parent / link[0]).resolve()
        if not target.is_file():
            return link[0]  # the generator reports it, with its line
        _copy(target)
        return os.path.relpath(_place(target), place.parent)

    place.write_text(_LINK.sub(adjusted, file.read_text("utf-8")), "utf-8")


def _is_published(file: Path) -> bool:
    """Whether a file in ``docs`` belongs on the site. The tools that write the manual don't."""
    return file.is_file() and not file.is_relative_to(DOCS / "_tools")


def main() -> int:
    """Build the site. A link to a missing page or heading is an error."""
    shutil.rmtree(PAGES, ignore_errors=True)
    for file in filter(_is_published, DOCS.rglob("*")):
        _copy(file)
    built = subprocess.run([sys.executable, "-m", "zensical", "build", "--clean", "--strict"], cwd=ROOT, check=False)
    if built.returncode:
        return built.returncode
    # mkdocs.yml names this file. Without one of that name, pages would load the package iframe-worker from a CDN.
    [worker] = SITE.glob("assets/javascripts/workers/search*.js")
    (SITE / "iframe-worker.js").write_text(_WORKER_SHIM % json.dumps(worker.read_text("utf-8")), "utf-8")
    sys.stdout.write(f"The manual: {(SITE / 'index.html').as_uri()}\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
