"""Interrupts a request thread that is blocked on a socket, once the call that started the thread has ended."""

import socket
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from threading import Lock


class Cancellation:
    def __init__(self) -> None:
        # Without this lock, `cancel` could shut down a file descriptor that has been closed and reused.
        self._lock = Lock()
        self._wait: tuple[socket.socket, int] | None = None
        self._is_cancelled = False

    def cancel(self) -> None:
        with self._lock:
            self._is_cancelled = True
            if self._wait is not None:
                with suppress(OSError):
                    # Bypass `SSLSocket.shutdown`, which would also drop the TLS state that the other thread is using.
                    socket.socket.shutdown(*self._wait)

    @contextmanager
    def interrupts(self, connection: socket.socket, direction: int) -> Iterator[None]:
        """While the block runs, `cancel` shuts down this direction of the socket."""
        with self._lock:
            if self._is_cancelled:
                raise ConnectionAbortedError("the call has ended")
            self._wait = (connection, direction)
        try:
            yield
        finally:
            with self._lock:
                self._wait = None


# The cancellation for the current request thread. None in the caller's own thread, which is never cancelled.
current_cancellation: ContextVar[Cancellation | None] = ContextVar("catalog_store_cancellation", default=None)
