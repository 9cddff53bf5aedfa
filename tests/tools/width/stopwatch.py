"""Times an operation, counts its traffic, and interrupts it at its limit."""

import signal
import time
from collections.abc import Iterator
from contextlib import contextmanager

from .link import Link

# The limit of the steps before and after an operation.
UNTIMED_SECONDS = 120


class Over(BaseException):
    """The time is up. This is no `Exception`, so that no client takes it for a failed request."""


@contextmanager
def time_limit(seconds: float) -> Iterator[None]:
    def interrupt(*_: object) -> None:
        raise Over

    signal.signal(signal.SIGALRM, interrupt)
    signal.setitimer(signal.ITIMER_REAL, seconds)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)


class Stopwatch:
    """The link has its latency only from the start on, so that the steps before take less time."""

    def __init__(self, link: Link, latency_ms: int, limit: float) -> None:
        link.set_latency(0)
        self._link = link
        self._latency_ms = latency_ms
        self._limit = limit
        self._counts = link.counts()
        self._began = time.perf_counter()
        self.is_running = False
        self.seconds: float | None = None

    def start(self) -> None:
        """Starts again, which leaves out the steps so far. Call this method only inside `time_limit`."""
        self._link.set_latency(self._latency_ms)
        self.is_running = True
        signal.setitimer(signal.ITIMER_REAL, self._limit)
        self._counts = self._link.counts()
        self._began = time.perf_counter()

    def stop(self, seconds: float | None = None) -> float:
        """The first call decides the time. A client that has timed itself gives its `seconds`."""
        if self.seconds is None:
            if not self.is_running:
                raise RuntimeError("the row has not started the stopwatch")
            self.is_running = False
            self.seconds = seconds or time.perf_counter() - self._began
            signal.setitimer(signal.ITIMER_REAL, UNTIMED_SECONDS)
        return self.seconds

    def traffic(self) -> tuple[int, int]:
        requests, size = self._link.counts()
        return requests - self._counts[0], size - self._counts[1]
