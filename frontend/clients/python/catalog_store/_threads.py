"""The threads that run the blocking client's requests.

Before a fork, the process waits until the threads of finished calls have exited. A child process gets a copy of every
lock, but not the thread that would release the lock. OpenSSL, the DNS resolver, Python's import system and the caller's
hooks all have such locks. A losing attempt cannot be cancelled, so the wait can last until its timeout.
"""

import contextvars
import math
import os
import threading
import time
from collections.abc import Callable

# A thread is assumed to have exited this long after it returned, because its id may be reused by a new thread.
EXIT_SECONDS = 10
POLL_SECONDS = 0.001


class AttemptThread(threading.Thread):
    """A daemon thread outside any pool: a pool does not survive `fork`, and the interpreter waits for it at exit."""

    def __init__(self, work: Callable[[], None]) -> None:
        super().__init__(name="catalog-store", daemon=True)
        self._work: Callable[[], None] | None = work
        # Run in a copy of the caller's context, so that tracing libraries find the caller's span.
        self._callers_context = contextvars.copy_context()
        self._callers_id = threading.get_native_id()
        self._returned_at = math.inf

    def run(self) -> None:
        work = self._work
        # Drop the closure: this thread object outlives the call, and must not keep the response or the client alive.
        self._work = None
        assert work is not None
        try:
            self._callers_context.run(work)
        finally:
            self._callers_context = contextvars.Context()
            self._returned_at = time.monotonic()

    def abandon(self) -> None:
        """Makes the next fork wait for this thread's exit.

        Call this method for every thread of a finished call, including the thread that produced the result.
        """
        _abandoned.difference_update([thread for thread in _abandoned.copy() if thread.is_gone()])
        _abandoned.add(self)

    def is_gone(self) -> bool:
        """Whether the operating system's thread has exited.

        Before Python 3.13, even `join` returns before the thread's destructors have run, and OpenSSL's destructor takes
        a global lock.
        """
        if self.is_alive():
            return False
        # With gevent, a "thread" is a greenlet in the caller's thread, so there is no separate thread to wait for.
        if self.native_id == self._callers_id or time.monotonic() > self._returned_at + EXIT_SECONDS:
            return True
        return not os.path.exists(f"/proc/self/task/{self.native_id}")

    def wait_until_gone(self) -> None:
        while not self.is_gone():
            time.sleep(POLL_SECONDS)


# The threads of finished calls that may still be running. The set has no lock, because `fork` could copy a held lock.
# Each change is a single, atomic call of a built-in method.
_abandoned: set[AttemptThread] = set()


def _wait_for_abandoned_threads() -> None:
    # A hook of the caller's HTTP client may fork inside a request thread, which must not wait for itself.
    if not isinstance(threading.current_thread(), AttemptThread):
        for thread in _abandoned.copy():
            thread.wait_until_gone()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_wait_for_abandoned_threads, after_in_child=_abandoned.clear)
