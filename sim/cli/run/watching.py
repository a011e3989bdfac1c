"""The option ``--watch`` of ``recarga run``."""

from collections.abc import Iterator
from contextlib import closing, contextmanager
from functools import partial
from typing import TYPE_CHECKING, Any

from sim.cli.run.options import Mode
from sim.cli.terminal import console, say

if TYPE_CHECKING:
    from sim.runs.run_folder import RunFolder
    from sim.runs.spectator import Spectator

_REPLAY = "#replay"


@contextmanager
def watching(folder: RunFolder, mode: Mode, *, json: bool) -> Iterator[Spectator | None]:
    """Serve the live view while a run on real nodes is played and reported. In virtual time, open the replay afterwards."""
    from sim.report.watch.live_view import LiveView, open_in_browser

    if mode.is_live:
        with closing(LiveView(folder, partial(_announce, json=json), partial(_read_result, folder))) as view:
            yield view
        return
    yield None
    if not json:  # the result stays the last line of JSON, and names the report
        _announce(folder.report_html.absolute().as_uri() + _REPLAY, json=False)
    open_in_browser(folder.report_html, _REPLAY)


def _read_result(folder: RunFolder) -> dict[str, Any]:
    """Return the report's ``verdict`` with its reasons, and the report's ``totals``. Without a report, both are empty."""
    from sim.report.files import read_report
    from sim.report.load_summary import verdict_words

    if not folder.report_json.exists():
        return {"verdict": None, "totals": {}}
    report = read_report(folder.path)
    totals = {}
    if report.requests is not None and report.races is not None:
        outcomes = report.requests.total.outcomes
        totals = {"requests": outcomes.offered, "errors": outcomes.errors, "races": report.races.count}
    return {"verdict": (report.verdict, verdict_words(report)), "totals": totals}


def _announce(url: str, *, json: bool) -> None:
    if json:
        say(event="watch", url=url)
    else:
        console().print(f"Watch: {url}", markup=False, soft_wrap=True)
