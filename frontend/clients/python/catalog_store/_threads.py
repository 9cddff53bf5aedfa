"""The threads that run the blocking client's requests.

Before a fork, the process ends the threads of finished calls, and waits until they have exited. A child process gets a
copy of every lock, but not the thread that would release the lock. OpenSSL, the DNS resolver, Python's import system
and the caller's hooks all have such locks. A losing attempt cannot be cancelled, so the wait can last until its
timeout.
"""

import contextvars
import math
import os
import queue
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Any

# A thread is assumed to have exited this long after it returned, because its id may be reused by a new thread.
EXIT_SECONDS = 10
POLL_SECONDS = 0.001
MAX_IDLE = 8

Job = tuple[contextvars.Context, Callable[[], Any], "queue.SimpleQueue[Any]"]


class AttemptThread(threading.Thread):
    """Runs one attempt at a time. It is kept for later calls, because starting a thread would slow every call.

    It is a daemon outside `concurrent.futures`, whose pools do not survive `fork`, and delay the interpreter's exit.
    """

    def __init__(self) -> None:
        super().__init__(name="catalog-store", daemon=True)
        self._jobs: queue.SimpleQueue[Job | None] = queue.SimpleQueue()
        self._is_working = False
        self._process_id = os.getpid()
        self._callers_id = threading.get_native_id()
        self._returned_at = math.inf

    @classmethod
    def take(cls) -> "AttemptThread":
        """Returns an idle thread, or a new one. Raises `RuntimeError` if no thread can run."""
        if sys.is_finalizing():
            raise RuntimeError("the interpreter is exiting")
        thread = _pop_idle()
        if thread is None:
            thread = cls()
            thread.start()
        return thread

    def submit(self, work: Callable[[], Any], results: "queue.SimpleQueue[Any]") -> None:
        """Runs `work`, and puts its result or its exception into `results`."""
        self._is_working = True
        # Run in a copy of the caller's context, so that tracing libraries find the caller's span.
        self._jobs.put((contextvars.copy_context(), work, results))

    def run(self) -> None:
        while self._run_job():
            pass
        self._returned_at = time.monotonic()

    def _run_job(self) -> bool:
        """This is a method of its own, so that no variable of an idle thread keeps a response or a client alive."""
        job = self._jobs.get()
        if job is None:
            return False
        context, work, results = job
        try:
            result = context.run(work)
        except BaseException as error:
            result = error
        self._is_working = False
        results.put(result)
        return True

    def release(self) -> None:
        """Call this method for every thread of a finished call, including the thread that produced the result."""
        if self._is_working or self._is_greenlet() or len(_idle) >= MAX_IDLE:
            self.end()
        else:
            _idle.append(self)

    def end(self) -> None:
        """Lets this thread exit after its attempt, and makes the next fork wait for that."""
        self._jobs.put(None)
        _ending.difference_update([thread for thread in _ending.copy() if thread.is_gone()])
        _ending.add(self)

    def _is_greenlet(self) -> bool:
        """With gevent, a "thread" is a greenlet in the caller's thread."""
        return self.native_id == self._callers_id

    def is_gone(self) -> bool:
        """Whether the operating system's thread has exited.

        Before Python 3.13, even `join` returns before the thread's destructors have run, and OpenSSL's destructor takes
        a global lock.
        """
        if self.is_alive():
            return False
        if self._is_greenlet() or time.monotonic() > self._returned_at + EXIT_SECONDS:
            return True
        return not os.path.exists(f"/proc/self/task/{self.native_id}")

    def wait_until_gone(self) -> None:
        while not self.is_gone():
            time.sleep(POLL_SECONDS)


# The threads of finished calls: those that wait for an attempt, and those that may not have exited yet. Neither has a
# lock, because `fork` could copy a held lock. Each change is a single, atomic call of a built-in method.
_idle: list[AttemptThread] = []
_ending: set[AttemptThread] = set()


def _pop_idle() -> AttemptThread | None:
    with suppress(IndexError):
        while True:
            thread = _idle.pop()
            # A server such as uWSGI forks without Python's hooks, so its child inherits the list without the threads.
            if thread._process_id == os.getpid():
                return thread
    return None


def end_idle_threads() -> None:
    while thread := _pop_idle():
        thread.end()


def _wait_for_threads() -> None:
    # A hook of the caller's HTTP client may fork inside a request thread, which must not wait for itself.
    if not isinstance(threading.current_thread(), AttemptThread):
        end_idle_threads()
        for thread in _ending.copy():
            thread.wait_until_gone()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_wait_for_threads, after_in_child=_ending.clear)
