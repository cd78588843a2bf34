"""A progress bar for terminals and notebooks. Without either, the `askee` logger reports progress."""

import html
import logging
import os
import sys
import threading
import time
from typing import Any, Protocol

#: The number of characters in the bar.
_WIDTH = 30
_REDRAW_SECONDS = 0.2

#: IPython's `InteractiveShell`. IPython is optional, so its types are not available.
_Shell = Any


class _Display(Protocol):
    """IPython's handle for an output of a notebook's cell."""

    def update(self, bundle: dict[str, str], /, *, raw: bool) -> None: ...


class Progress:
    """Counts the finished items of a job, and shows the count. Several threads may update it."""

    def __init__(self, total: int, is_wanted: bool = True) -> None:
        """In a notebook, this displays the bar already, unless `is_wanted` is false."""
        self.total = total
        self.done = 0
        self._started = time.monotonic()
        self._next_redraw = 0.0
        self._lock = threading.Lock()
        #: The text that the terminal's current line shows.
        self._line = ""
        #: What `conclude` has last shown.
        self._summary = ""
        #: None outside of a notebook.
        self._display: _Display | None = None
        is_notebook = hasattr(find_ipython_shell(), "kernel")
        is_terminal = sys.stderr is not None and sys.stderr.isatty() and os.environ.get("TERM") != "dumb"
        if is_wanted and is_notebook:
            # Created at once, so that it appears in the cell that started the work.
            self._display = sys.modules["IPython.display"].display(self._bundle(), raw=True, display_id=True)
        #: Whether there is a bar. If not, it is up to the caller to log the progress.
        self.is_shown = is_wanted and (is_terminal or self._display is not None)

    def update(self, done: int = 0, added: int = 0) -> None:
        """Adds `done` to the finished items and `added` to the total. Redraws the bar at a limited rate."""
        with self._lock:
            self.done += done
            self.total += added
            now = time.monotonic()
            is_due = now >= self._next_redraw or self.done >= self.total
            if not (self.is_shown and is_due):
                return
            self._next_redraw = now + _REDRAW_SECONDS
            if self._display is not None:
                self._display.update(self._bundle(), raw=True)
            else:
                line = self._text()
                # The padding overwrites the rest of a longer previous line.
                self._write(f"\r{line.ljust(len(self._line))}", visible_line=line)

    def clear(self) -> None:
        """Erases the bar from the terminal, so that other output can use the line."""
        with self._lock:
            if self._line:
                self._write(f"\r{' ' * len(self._line)}\r", visible_line="")

    def conclude(self, summary: str) -> None:
        """Shows a summary in place of the bar, or beside it in a notebook. Without a bar, logs it."""
        if summary == self._summary:
            return
        self._summary = summary
        self.clear()
        if self._display is not None:
            self._display.update(self._bundle(), raw=True)
        elif self.is_shown:
            self._write(f"askee: {self._counts()}. {summary}\n", visible_line="")
        else:
            logging.getLogger("askee").info("%s", summary)

    def _write(self, text: str, visible_line: str) -> None:
        """Writes to the terminal, whose current line then shows `visible_line`."""
        self._line = visible_line
        sys.stderr.write(text)
        sys.stderr.flush()

    def _counts(self) -> str:
        """Returns text such as "3/4, 1m30s, about 30s left"."""
        elapsed = time.monotonic() - self._started
        text = f"{self.done}/{self.total}, {duration_text(elapsed)}"
        if 0 < self.done < self.total:
            # The remaining items are assumed to finish at the same rate as the items so far.
            remaining_per_done = self.total / self.done - 1
            remaining = elapsed * remaining_per_done
            text += f", about {duration_text(remaining)} left"
        return text

    def _text(self) -> str:
        """Returns text such as "askee [######--] 3/4, 1m30s, about 30s left"."""
        filled = _WIDTH * self.done // max(1, self.total)
        return f"askee [{'#' * filled}{'-' * (_WIDTH - filled)}] {self._counts()}"

    def _bundle(self) -> dict[str, str]:
        """Returns the bar for a notebook, by MIME type."""
        bar = f'<progress value="{self.done}" max="{max(1, self.total)}"></progress> {self._counts()}'
        if self._summary:
            bar += f". {html.escape(self._summary)}"
        return {"text/plain": self._text(), "text/html": bar}


def find_ipython_shell() -> _Shell | None:
    """Returns the shell in which this process runs, if any. It never imports IPython."""
    return sys.modules["IPython"].get_ipython() if "IPython" in sys.modules else None


def count_text(number: int, noun: str) -> str:
    return f"{number} {noun}" if number == 1 else f"{number} {noun}s"


def duration_text(seconds: float) -> str:
    """Formats a duration, rounded to seconds, as text such as "1h30m"."""
    minutes, seconds = divmod(round(seconds), 60)
    hours, minutes = divmod(minutes, 60)
    amounts = {"h": hours, "m": minutes, "s": seconds}
    return "".join(f"{amount}{unit}" for unit, amount in amounts.items() if amount) or "0s"
