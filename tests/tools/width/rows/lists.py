"""Reading all items, all orders, or the whole journal."""

from ..browser import Page
from ..library import Call
from ..shop import Shop
from ..task import PLAIN_HTTP, Floor, Row, Task


def iterate_items(shop: Shop) -> Task:
    return Task(
        floor=PLAIN_HTTP,
        http=lambda api: api.count("/v1/items", "items"),
        library=Call("items.list"),
        entries=shop.size.items,
    )


def export_items(shop: Shop) -> Task:
    return Task(
        floor=PLAIN_HTTP,
        http=lambda api: api.download("/v1/items:export"),
        catalogctl=["export"],
        entries=shop.size.items,
        columns=("item_number",),
    )


def iterate_orders(shop: Shop) -> Task:
    return Task(
        floor=PLAIN_HTTP,
        http=lambda api: api.count("/v1/orders", "orders"),
        library=Call("orders.list"),
        entries=shop.size.orders,
    )


def download_orders(shop: Shop) -> Task:
    def download(page: Page) -> bytes:
        page.visit("orders", "orders on this page")
        page.stopwatch.start()
        return page.download("Download CSV")

    return Task(
        floor=PLAIN_HTTP,
        http=lambda api: api.download("/v1/orders:export"),
        catalogctl=["orders", "-o", "csv"],
        page=download,
        entries=shop.size.orders,
        columns=("order",),
    )


def download_journal(shop: Shop) -> Task:
    return Task(
        floor=Floor(PLAIN_HTTP.name, lambda api: api.count("/v1/journal", "entries")),
        catalogctl=["journal", "-o", "csv"],
        entries=shop.size.orders,
        columns=("order",),
    )


ROWS = [
    Row("iterate-items", "reads all items, page by page", iterate_items, is_long=True),
    Row("export-items", "downloads all items as CSV", export_items, is_long=True),
    Row("iterate-orders", "reads all orders, page by page", iterate_orders, is_long=True),
    Row("download-orders", "downloads all orders as CSV", download_orders, is_long=True),
    Row("download-journal", "downloads the journal as CSV", download_journal, is_long=True),
]
