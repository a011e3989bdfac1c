"""The progress of a run or a sweep on one line, in a notebook or a terminal.

In a terminal the line disappears at the end.
"""

import sys
from time import monotonic
from types import TracebackType
from typing import Any, Self

_EVERY_S = 0.2


class ProgressLine:
    """Context manager with a progress line that ``show`` replaces.

    Nothing is shown if stderr is not a terminal or notebook.
    """

    def __init__(self, *, is_shown: bool) -> None:
        self._display = _notebook_display() if is_shown else None
        self._is_terminal = is_shown and self._display is None and sys.stderr is not None and sys.stderr.isatty()
        self._next_s = 0.0

    def __enter__(self) -> Self:
        return self

    def __exit__(self, _: type[BaseException] | None, __: BaseException | None, ___: TracebackType | None) -> None:
        if self._is_terminal:
            self._write("")

    def show(self, text: str) -> None:
        """Show the text, a few times per second at most."""
        if monotonic() >= self._next_s:
            self._next_s = monotonic() + _EVERY_S
            self._write(text)

    def end(self, text: str) -> None:
        """Show the final text, which stays visible in a notebook."""
        if self._display is not None:
            self._write(text)

    def _write(self, text: str) -> None:
        if self._display is not None:
            self._display.update({"text/plain": text}, raw=True)
        elif self._is_terminal:
            sys.stderr.write(f"\r\x1b[K{text}")
            sys.stderr.flush()


def _notebook_display() -> Any:
    """Return an output of the present notebook cell that can be replaced; None outside of notebooks."""
    ipython: Any = sys.modules.get("IPython")  # a notebook's kernel has imported it
    if ipython is None or not hasattr(ipython.get_ipython(), "kernel"):
        return None
    return ipython.display.display({"text/plain": ""}, raw=True, display_id=True)
