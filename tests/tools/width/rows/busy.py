"""Reads beside 100 orders a second, and orders beside readers."""

from dataclasses import replace

from .. import load
from ..shop import Shop
from ..task import IDLE, Row, Task
from .reads import title_search
from .writes import order


def search(shop: Shop) -> Task:
    return replace(title_search(shop), floor=IDLE, catalogctl=None, library=None, page=None)


def export(shop: Shop) -> Task:
    return Task(
        floor=IDLE,
        http=lambda api: api.download("/v1/items:export"),
        entries=shop.api.latest("/v1/items:summary", on_sale="any")["total"],
        columns=("item_number",),
    )


def lone_order(shop: Shop) -> Task:
    return replace(order(shop), floor=IDLE, catalogctl=None, library=None, with_two_urls=False)


ROWS = [
    Row("busy-order", "p99 of orders beside three readers (control)", lone_order, 4, 0.99, beside=load.readers),
    Row("busy-search", "searches beside reports and 100 orders a second", search, 1, beside=load.orders_and_reports),
    Row("busy-export", "exports all items beside 100 orders a second", export, is_long=True, beside=load.orders),
]
