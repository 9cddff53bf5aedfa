"""Loads each store, and measures each row through each interface."""

import gc
import sys
import time
from collections.abc import Callable, Generator, Iterator
from contextlib import ExitStack, closing
from dataclasses import dataclass, replace
from functools import cache
from pathlib import Path

from . import report
from .browser import Browser, open_browser
from .clients import FLOOR, Clients
from .figure import Figure, save
from .link import link_to
from .seed import SIZES
from .shop import Shop, open_shop
from .stopwatch import UNTIMED_SECONDS, Over, Stopwatch, time_limit
from .task import IDLE, Row, Task

LOADING_SECONDS = 900


@dataclass(frozen=True)
class Settings:
    programs: Path
    libraries: Path
    rows: list[Row]
    interfaces: list[str]
    sizes: list[str]
    latencies: list[int]
    seed: int
    limit: float
    once: bool
    everything: bool
    json: Path | None


def describe(error: BaseException) -> str:
    return "a step that is not timed took too long" if isinstance(error, Over) else f"{type(error).__name__}: {error}"


@dataclass
class Measurer:
    """Measures one row on one store."""

    settings: Settings
    shop: Shop
    clients: Clients
    row: Row

    def figures(self, size: str) -> Iterator[Figure]:
        with time_limit(UNTIMED_SECONDS):
            task = self.row.prepare(self.shop)
        interfaces = [name for name in task.interfaces() if name in self.settings.interfaces]
        skips_latency = self.row.is_long and size == "large" and not self.settings.everything
        for latency in self.settings.latencies if interfaces else []:
            if latency and skips_latency:
                continue
            blank = Figure(self.row.name, FLOOR, size, latency, floor=task.floor.name)
            floor = self._measure(blank)
            if floor.error:
                yield floor
            elif not floor.is_over:
                blank.floor_seconds = floor.seconds
            with self.row.beside(self.shop):
                for interface in interfaces:
                    figure = replace(blank, interface=interface)
                    if interface == "http" and task.floor.run is None and task.floor != IDLE:
                        yield replace(floor, interface=interface, floor_seconds=blank.floor_seconds)
                    else:
                        yield self._measure(figure)

    def _measure(self, blank: Figure) -> Figure:
        samples: list[Figure] = []
        end = time.monotonic() + (0 if self.settings.once else self.row.seconds)
        try:
            while not samples or time.monotonic() < end:
                samples.append(self._sample(blank))
        except (Exception, Over) as error:
            return replace(blank, error=describe(error))
        samples.sort(key=lambda sample: sample.seconds)
        return replace(samples[int((len(samples) - 1) * self.row.quantile)], samples=len(samples))

    def _sample(self, blank: Figure) -> Figure:
        with time_limit(UNTIMED_SECONDS):
            task = self.row.prepare(self.shop)
        try:
            figure, result = self._time(task, blank)
            has_own_floor = blank.interface == FLOOR and task.floor.run is not None
            if not figure.is_over and not has_own_floor:
                with time_limit(UNTIMED_SECONDS):
                    task.check(result)
            return figure
        finally:
            with time_limit(UNTIMED_SECONDS):
                self.clients.rest()
                if task.clean_up:
                    task.clean_up()

    def _time(self, task: Task, blank: Figure) -> tuple[Figure, object]:
        limit = self.settings.limit
        stopwatch = Stopwatch(self.clients.link, blank.latency_ms, limit)
        try:
            with time_limit(UNTIMED_SECONDS):
                result = self.clients.perform(task, blank.interface, stopwatch)
                figure = replace(blank, seconds=stopwatch.stop())
        except Over:
            if not stopwatch.is_running:
                raise
            result = None
            figure = replace(blank, seconds=limit, is_over=True)
        figure.requests, figure.bytes = stopwatch.traffic()
        return figure, result


def measure_store(settings: Settings, size: str, browser: Callable[[], Browser]) -> Generator[Figure, None, None]:
    with ExitStack() as stack:
        began = time.monotonic()
        with time_limit(LOADING_SECONDS):
            shop = stack.enter_context(open_shop(settings.programs, SIZES[size], settings.seed))
            shop.load()
        print(f"the {size} store is loaded after {time.monotonic() - began:.0f} s", file=sys.stderr)
        # Otherwise the collector would walk through the seeded data while plain httpx is timed.
        gc.freeze()
        link = stack.enter_context(link_to(shop.api.url))
        clients = stack.enter_context(closing(Clients(shop, link, settings.libraries, browser)))
        for row in settings.rows:
            try:
                yield from Measurer(settings, shop, clients, row).figures(size)
            except (Exception, Over) as error:
                yield Figure(row.name, "all", size, 0, error=describe(error))


def run(settings: Settings) -> list[Figure]:
    figures: list[Figure] = []
    began = time.monotonic()
    with ExitStack() as stack:
        browser = cache(lambda: stack.enter_context(open_browser()))
        if settings.json:
            stack.callback(save, figures, settings.json)
        for size in settings.sizes:
            for figure in stack.enter_context(closing(measure_store(settings, size, browser))):
                figures.append(figure)
                print(f"[{time.monotonic() - began:3.0f} s] {report.progress(figure)}", file=sys.stderr)
    return figures
