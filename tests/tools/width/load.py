"""Keeps a store busy while a row is measured."""

import multiprocessing
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import timedelta
from itertools import count
from typing import Any

from .api import Api
from .shop import Shop

ORDERS_PER_SECOND = 100
SENDERS = 4
# The store needs this long to notice that it is busy.
WARM_UP_SECONDS = 1.2


def place_orders(url: str, items: int, done: Any) -> None:
    api = Api(url)
    began = time.monotonic()
    for number in count():
        time.sleep(max(began + number * SENDERS / ORDERS_PER_SECOND - time.monotonic(), 0))
        api.send("POST", "/v1/orders", {"lines": [{"item_number": 1 + number % items, "quantity": 1}]})
        done.value += 1


def read_reports(url: str, days: list[str], done: Any) -> None:
    api = Api(url)
    for number in count():
        done.value += 1
        api.get("/v1/sales", by="item", to=days[-1], **{"from": days[number % (len(days) - 1)]})


def read_items(url: str, items: int, done: Any) -> None:
    api = Api(url)
    for number in count():
        done.value += 1
        # The filters vary, which keeps the pages out of the cache.
        api.download("/v1/items", sort="cost", max_quantity=10**9 + number, limit=100)
        api.download("/v1/items", after=number % items, limit=1000, stock=True)


@contextmanager
def running(work: Callable[..., None], copies: int, *arguments: object) -> Iterator[None]:
    """Runs `work` in other processes, and waits until each has counted its first request."""
    context = multiprocessing.get_context("spawn")
    counters = [context.RawValue("q") for _ in range(copies)]
    processes = [context.Process(target=work, args=(*arguments, counter), daemon=True) for counter in counters]

    def check() -> None:
        if not all(process.is_alive() for process in processes):
            raise RuntimeError("the load beside the row has failed: see its message above")

    for process in processes:
        process.start()
    try:
        while not all(counter.value for counter in counters):
            check()
            time.sleep(0.01)
        yield
        check()
    finally:
        for process in processes:
            process.kill()
            process.join()


@contextmanager
def orders(shop: Shop) -> Iterator[None]:
    with running(place_orders, SENDERS, shop.api.url, len(shop.goods)):
        time.sleep(WARM_UP_SECONDS)
        yield


@contextmanager
def reports(shop: Shop) -> Iterator[None]:
    days = [str(shop.first_day + timedelta(later)) for later in range(30)] + [str(shop.last_day)]
    with running(read_reports, 1, shop.api.url, days):
        yield


@contextmanager
def orders_and_reports(shop: Shop) -> Iterator[None]:
    with reports(shop), orders(shop):
        yield


@contextmanager
def readers(shop: Shop) -> Iterator[None]:
    with reports(shop), running(read_items, 2, shop.api.url, len(shop.goods)):
        yield
