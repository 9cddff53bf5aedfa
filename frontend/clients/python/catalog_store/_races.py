"""Runs the attempts of one call concurrently: as tasks for asyncio, and in threads for the blocking client."""

import asyncio
import queue
from collections.abc import Callable, Coroutine
from contextlib import suppress
from typing import Any, Generic, TypeVar

from ._threads import AttemptThread

T = TypeVar("T")


class AsyncRace(Generic[T]):
    def __init__(self) -> None:
        self._tasks: list[asyncio.Task[T]] = []

    def start(self, work: Callable[[], Coroutine[Any, Any, T]]) -> None:
        self._tasks.append(asyncio.create_task(work()))

    async def next(self, seconds: float) -> T | None:
        """Returns the result of the next attempt that finishes, or None if no attempt finishes within `seconds`."""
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
    def __init__(self) -> None:
        self._results: queue.SimpleQueue[T | BaseException] = queue.SimpleQueue()
        self._threads: list[AttemptThread] = []

    def start(self, work: Callable[[], T]) -> None:
        try:
            thread = AttemptThread.take()
        except RuntimeError:
            # No thread can start (the interpreter is exiting, or the thread limit is reached), so do the work here.
            self._results.put(work())
        else:
            self._threads.append(thread)
            thread.submit(work, self._results)

    def next(self, seconds: float) -> T | None:
        """Returns the result of the next attempt that finishes, or None if no attempt finishes within `seconds`."""
        result = None
        with suppress(queue.Empty):
            result = self._results.get(timeout=seconds)
        if isinstance(result, BaseException):
            raise result
        return result

    def close(self) -> None:
        for thread in self._threads:
            thread.release()
