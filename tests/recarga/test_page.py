"""A report in a notebook's output, in a browser."""

from pathlib import Path

import pytest

from recarga._page import Page
from tests.sim.report.chromium import browser

REPORT = """<!doctype html><html><head><title>Report</title></head><body>
<a id="jump" href="#end">End</a> <a id="file" href="tables/points.csv">points.csv</a>
<p style="height: 3000px"></p><p id="end">The end</p><script>document.title += " &amp; script"</script></body></html>"""


@pytest.mark.slow
def test_links_in_a_shown_report_stay_in_its_frame(tmp_path: Path) -> None:
    """They would load the notebook into its own output, or a file that isn't there."""
    (tmp_path / "report.html").write_text(REPORT)
    (tmp_path / "notebook.html").write_text(f"<p>Cell</p>{Page(tmp_path / 'report.html')._repr_html_()}")
    with browser() as chromium:
        page = chromium.new_page()
        page.goto((tmp_path / "notebook.html").as_uri())
        frame = page.frames[1]
        frame.click("#jump")
        frame.wait_for_function("scrollY > 1000")
        frame.click("#file")
        assert frame.url == "about:srcdoc#end"
        assert frame.inner_text("#file") == "points.csv"
        assert page.inner_text("p") == "Cell"


def test_other_files_are_not_shown(tmp_path: Path) -> None:
    assert Page(tmp_path)._repr_html_() is None
