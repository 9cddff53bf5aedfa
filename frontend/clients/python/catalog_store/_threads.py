"""The threads of the blocking client's attempts. None that belongs to an ended call is left when the process forks.

A child has a copy of every lock, but not the thread that would release it. Such locks are in OpenSSL, the resolver,
Python's imports and the caller's hooks. So a fork waits for these threads, which is short because they are cancelled.
"""

import contextvars
import math
import os
import threading
import time
from collections.abc import Callable

from ._cancellation import Cancellation, current_cancellation

# After this time, a thread with the id of one that has returned is taken for another thread.
EXIT_SECONDS = 10
POLL_SECONDS = 0.001


class AttemptThread(threading.Thread):
    """A daemon thread outside any pool: a pool does not survive `fork`, and the interpreter waits for it at exit."""

    def __init__(self, work: Callable[[], None]) -> None:
        super().__init__(name="catalog-store", daemon=True)
        self._work: Callable[[], None] | None = work
        # Tracing finds the caller's span in the context.
        self._callers_context = contextvars.copy_context()
        self._callers_id = threading.get_native_id()
        self._returned_at = math.inf
        self._cancellation = Cancellation()

    def run(self) -> None:
        work = self._work
        # This object outlives its call, and must not keep the response or the client.
        self._work = None
        assert work is not None
        try:
            self._callers_context.run(current_cancellation.set, self._cancellation)
            self._callers_context.run(work)
        finally:
            self._callers_context = contextvars.Context()
            self._returned_at = time.monotonic()

    def abandon(self) -> None:
        """For every thread of a call that ends, also the one that has won."""
        self._cancellation.cancel()
        _abandoned.difference_update([thread for thread in _abandoned.copy() if thread.is_gone()])
        _abandoned.add(self)

    def is_gone(self) -> bool:
        """Before Python 3.13, even `join` returns before a thread's destructors run. OpenSSL's takes a global lock."""
        if self.is_alive():
            return False
        # The threads of gevent are greenlets within the caller's thread.
        if self.native_id == self._callers_id or time.monotonic() > self._returned_at + EXIT_SECONDS:
            return True
        return not os.path.exists(f"/proc/self/task/{self.native_id}")

    def wait_until_gone(self) -> None:
        while not self.is_gone():
            # A socket ignores a shutdown just before it begins to connect.
            self._cancellation.cancel()
            time.sleep(POLL_SECONDS)


# It has no lock, which `fork` could copy while held. Each change is one call of a built-in method.
_abandoned: set[AttemptThread] = set()


def _wait_for_abandoned_threads() -> None:
    # A hook of the caller's HTTP client may itself fork.
    if not isinstance(threading.current_thread(), AttemptThread):
        for thread in _abandoned.copy():
            thread.wait_until_gone()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_wait_for_abandoned_threads, after_in_child=_abandoned.clear)
