"""A progress bar for terminals and notebooks. Without either, the `askee` logger reports progress."""

from __future__ import annotations

import html
import logging
import os
import sys
import threading
import time
from typing import Any

_WIDTH = 30
_REDRAW_SECONDS = 0.2


class Progress:
    def __init__(self, total: int, is_wanted: bool = True) -> None:
        self.total = total
        self.done = 0
        self._started = time.monotonic()
        self._due = 0.0
        self._lock = threading.Lock()
        self._line = ""
        self._summary = ""
        self._display: Any = None
        shell = sys.modules["IPython"].get_ipython() if "IPython" in sys.modules else None
        is_terminal = sys.stderr is not None and sys.stderr.isatty() and os.environ.get("TERM") != "dumb"
        if is_wanted and hasattr(shell, "kernel"):
            # Created at once, so that it appears in the cell that started the work.
            self._display = sys.modules["IPython.display"].display(self._bundle(), raw=True, display_id=True)
        self.is_shown = is_wanted and (is_terminal or self._display is not None)

    def update(self, done: int = 0, added: int = 0) -> None:
        """Adds `done` to the finished items and `added` to the total. Redraws the bar at a limited rate."""
        with self._lock:
            self.done += done
            self.total += added
            now = time.monotonic()
            if not self.is_shown or (now < self._due and self.done < self.total):
                return
            self._due = now + _REDRAW_SECONDS
            if self._display is not None:
                self._display.update(self._bundle(), raw=True)
            else:
                line = self._text()
                self._write(f"\r{line.ljust(len(self._line))}", line)

    def clear(self) -> None:
        """Erases the bar from the terminal, so that other output can use the line."""
        with self._lock:
            if self._line:
                self._write(f"\r{' ' * len(self._line)}\r", "")

    def conclude(self, summary: str) -> None:
        """Shows a summary in place of the bar, or beside it in a notebook."""
        if summary == self._summary:
            return
        self._summary = summary
        self.clear()
        if self._display is not None:
            self._display.update(self._bundle(), raw=True)
        elif self.is_shown:
            self._write(f"askee: {self._counts()}. {summary}\n", "")
        else:
            logging.getLogger("askee").info("%s", summary)

    def _write(self, text: str, line: str) -> None:
        self._line = line
        sys.stderr.write(text)
        sys.stderr.flush()

    def _counts(self) -> str:
        elapsed = time.monotonic() - self._started
        left = (
            f", about {duration_text(elapsed * (self.total / self.done - 1))} left"
            if 0 < self.done < self.total
            else ""
        )
        return f"{self.done}/{self.total}, {duration_text(elapsed)}{left}"

    def _text(self) -> str:
        filled = _WIDTH * self.done // max(1, self.total)
        return f"askee [{'#' * filled}{'-' * (_WIDTH - filled)}] {self._counts()}"

    def _bundle(self) -> dict[str, str]:
        bar = f'<progress value="{self.done}" max="{max(1, self.total)}"></progress> {self._counts()}'
        return {
            "text/plain": self._text(),
            "text/html": f"{bar}. {html.escape(self._summary)}" if self._summary else bar,
        }


def duration_text(seconds: float) -> str:
    """Formats a duration, rounded to seconds, as text such as "1h30m"."""
    minutes, rest = divmod(round(seconds), 60)
    parts = zip((*divmod(minutes, 60), rest), "hms")
    return "".join(f"{amount}{unit}" for amount, unit in parts if amount) or "0s"
