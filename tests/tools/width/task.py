"""What a row is: an operation, the way to do it through each interface, its floor, and the proof of its effect."""

import csv
import io
import json
from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass
from datetime import date
from typing import Any

from .api import Api
from .browser import Page
from .library import Call
from .shop import Shop

INTERFACES = ["http", "catalogctl", "python", "python-2-urls", "javascript", "page"]


@dataclass(frozen=True)
class Floor:
    """The least that an operation could cost. Without `run`, that is the task's `http`, with nothing beside it."""

    name: str
    run: Callable[[Api], object] | None = None


PLAIN_HTTP = Floor("plain httpx")
BATCH_ROUTE = Floor("batch route")
IDLE = Floor("idle store")


def round_trips(count: int) -> Floor:
    name = "1 round trip" if count == 1 else f"{count} round trips"
    return Floor(name, lambda api: [api.request("GET", "/livez") for _ in range(count)])


def sqlite(shop: Shop, query: str, *days: date) -> Floor:
    return Floor("SQLite", lambda api: (api.request("GET", "/livez"), shop.ledger.query(query, *days)))


ROUND_TRIP = round_trips(1)


@dataclass
class Task:
    """One sample of a row, ready to run. Each way returns JSON, a text, a CSV file as bytes, or a number of entries."""

    floor: Floor = ROUND_TRIP
    http: Callable[[Api], object] | None = None
    catalogctl: list[object] | None = None
    library: Call | None = None
    page: Callable[[Page], object] | None = None
    with_two_urls: bool = False
    # A text that the result must contain.
    shows: str | None = None
    # How many entries the result must have. In a CSV file, rows are one entry if they agree in `columns`.
    entries: int | None = None
    columns: tuple[str, ...] = ()
    # Whether the store has changed as it should.
    has_effect: Callable[[], bool] | None = None
    clean_up: Callable[[], object] | None = None

    def interfaces(self) -> list[str]:
        ways = [self.http, self.catalogctl, self.library, self.with_two_urls, self.library, self.page]
        return [name for name, way in zip(INTERFACES, ways, strict=True) if way]

    def check(self, result: object) -> None:
        if self.shows is None and self.entries is None and self.has_effect is None:
            raise ValueError("the row checks nothing")
        if self.shows is not None and self.shows not in text_of(result):
            raise ValueError(f"the result lacks {self.shows!r}: {text_of(result)[:300]!r}")
        if self.entries is not None and (found := self._count(result)) != self.entries:
            raise ValueError(f"the result has {found} entries instead of {self.entries}")
        if self.has_effect is not None and not self.has_effect():
            raise ValueError(f"the store has not changed as it should: {text_of(result)[:300]!r}")

    def _count(self, result: object) -> object:
        if not isinstance(result, bytes):
            return result
        rows = csv.reader(io.StringIO(result.decode("utf-8-sig"), newline=""))
        header = next(rows, [])
        positions = [header.index(column) for column in self.columns]
        return len({tuple(row[at] for at in positions) for row in rows if row[positions[0]]})


def text_of(result: Any) -> str:
    if isinstance(result, bytes):
        return result.decode()
    return result if isinstance(result, str) else json.dumps(result)


@dataclass(frozen=True)
class Row:
    """`prepare` is called before each sample, and is not timed."""

    name: str
    description: str
    prepare: Callable[[Shop], Task]
    # Samples are taken until this time has passed, so a slow operation runs once.
    seconds: float = 0.15
    # The share of the samples that are at least as fast as the figure.
    quantile: float = 0.5
    # A long row grows with the store. To save time, it does not run on the large store with latency.
    is_long: bool = False
    # What else the store does meanwhile.
    beside: Callable[[Shop], AbstractContextManager[object]] = nullcontext
