"""Preorders, of which a first delivery has covered only a few."""

from functools import cache
from itertools import islice

from ..library import Call
from ..shop import Shop
from ..task import Floor, Row, Task

ARRIVED = 10


@cache
def preorders(shop: Shop) -> tuple[int, list[str]]:
    """The item, and the ids of its orders from the oldest on."""
    count = shop.size.preorders
    item = {"title": "Sequel", "topic": "Soon", "cost": 2000, "quantity": 0}
    number = shop.api.send("POST", "/v1/items", item)["item_number"]
    shop.api.send("PATCH", f"/v1/items/{number}", {"add_quantity": count, "promised": True})
    orders = shop.api.place_orders([{"lines": [{"item_number": number, "quantity": 1}]}] * count)
    ids = [order["id"] for order in orders]
    shop.api.send("PATCH", f"/v1/items/{number}", {"add_quantity": ARRIVED, "arrived": True})
    shop.wait_for_indexes()
    return number, ids


def read_preorder(shop: Shop) -> Task:
    _, ids = preorders(shop)
    id = ids[ARRIVED + shop.serial() % 10]
    return Task(
        http=lambda api: api.get(f"/v1/orders/{id}"),
        catalogctl=["orders", id],
        library=Call("orders.get", [id]),
        shows="waiting",
    )


def download_preorders(shop: Shop) -> Task:
    number, ids = preorders(shop)
    return Task(
        floor=Floor("other orders", lambda api: list(islice(api.entries("/v1/orders", "orders"), len(ids)))),
        http=lambda api: api.download("/v1/orders:export", item=number),
        entries=len(ids),
        columns=("order",),
    )


ROWS = [
    Row("old-preorder", "reads an old preorder that still waits", read_preorder),
    Row("download-preorders", "downloads all preorders as CSV", download_preorders, is_long=True),
]
