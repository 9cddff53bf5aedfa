"""Runs the attempts of one call side by side: as tasks for asyncio, and in threads for the blocking client."""

import asyncio
import contextvars
import queue
import threading
from collections.abc import Callable, Coroutine
from contextlib import suppress
from typing import Any, Generic, TypeVar

T = TypeVar("T")


class AsyncRace(Generic[T]):
    def __init__(self) -> None:
        self._tasks: list[asyncio.Task[T]] = []

    def start(self, work: Callable[[], Coroutine[Any, Any, T]]) -> None:
        self._tasks.append(asyncio.create_task(work()))

    async def next(self, seconds: float) -> T | None:
        """The next result, or None if there is none in this time."""
        if not self._tasks:
            await asyncio.sleep(seconds)
            return None
        done, _ = await asyncio.wait(self._tasks, timeout=seconds, return_when=asyncio.FIRST_COMPLETED)
        for task in done:
            self._tasks.remove(task)
            return task.result()
        return None

    async def close(self) -> None:
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)


class Race(Generic[T]):
    """Daemon threads and no pool: a pool does not survive `fork`, and the interpreter would wait for it at exit."""

    def __init__(self) -> None:
        self._results: queue.SimpleQueue[T | BaseException] = queue.SimpleQueue()

    def start(self, work: Callable[[], T]) -> None:
        def run() -> None:
            try:
                self._results.put(work())
            except BaseException as error:
                self._results.put(error)

        # Tracing finds the caller's span in the context.
        thread = threading.Thread(target=contextvars.copy_context().run, args=(run,), name="catalog-store", daemon=True)
        try:
            thread.start()
        except RuntimeError:
            # The interpreter is exiting, or the process is at its limit of threads.
            self._results.put(work())

    def next(self, seconds: float) -> T | None:
        """The next result, or None if there is none in this time."""
        result = None
        with suppress(queue.Empty):
            result = self._results.get(timeout=seconds)
        if isinstance(result, BaseException):
            raise result
        return result

    def close(self) -> None:
        """A thread cannot be cancelled. It ends by its `Timeouts`."""
