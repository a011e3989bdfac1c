"""The option ``--watch`` of ``recarga run``."""

from collections.abc import Iterator
from contextlib import closing, contextmanager
from functools import partial
from typing import TYPE_CHECKING

from sim.cli.run_options import Mode
from sim.cli.terminal import console, say

if TYPE_CHECKING:
    from sim.runs.run_folder import RunFolder
    from sim.runs.spectator import Spectator

_REPLAY = "#replay"


@contextmanager
def watching(folder: "RunFolder", mode: Mode, *, json: bool) -> Iterator["Spectator | None"]:
    """Serve the live view while a run on real nodes is played and reported. In virtual time, open the replay afterwards."""
    from sim.report.watch.live_view import LiveView, open_in_browser

    if mode.is_live:
        with closing(LiveView(folder, partial(_announce, json=json), partial(_read_verdict, folder))) as view:
            yield view
        return
    yield None
    if not json:  # the result stays the last line of JSON, and names the report
        _announce(folder.report_html.absolute().as_uri() + _REPLAY, json=False)
    open_in_browser(folder.report_html, _REPLAY)


def _read_verdict(folder: "RunFolder") -> tuple[str, str] | None:
    """Return a finished run's verdict and its reasons, as in the report; None if the run has written no report."""
    from sim.report.files import read_report
    from sim.report.load_summary import verdict_words

    if not folder.report_json.exists():
        return None
    report = read_report(folder.path)
    return report.verdict, verdict_words(report)


def _announce(url: str, *, json: bool) -> None:
    if json:
        say(event="watch", url=url)
    else:
        console().print(f"Watch: {url}", markup=False, soft_wrap=True)
