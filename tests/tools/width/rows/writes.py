"""Writes of one order or one item."""

from collections.abc import Callable
from functools import cache

from ..api import Json
from ..browser import Page
from ..library import Call
from ..shop import Shop
from ..task import PLAIN_HTTP, Row, Task


def one_line(shop: Shop) -> list[Json]:
    return [{"item_number": shop.any_item()["item_number"], "quantity": 1}]


def is_order(shop: Shop, key: str, field: str, value: object) -> Callable[[], bool]:
    return lambda: bool(shop.api.latest(f"/v1/orders/{key}")[field] == value)


def placed(shop: Shop, path: str = "/v1/orders", **options: object) -> str:
    """Returns the key of a new order or hold."""
    key = shop.key()
    shop.api.send("POST", path, {"lines": one_line(shop), **options}, key)
    return key


def in_dialog(shop: Shop, key: str, button: str) -> Callable[[Page], None]:
    """Opens a dialog on the page of an order of one unit, and saves it for that unit."""

    def save(page: Page) -> None:
        found = shop.api.latest(f"/v1/orders/{key}")
        line = found.get("basket", found["lines"])[0]
        page.visit(f"orders/{found['id']}", line["title"])
        page.press(button)
        page.fill(f"item-{line['item_number']}", "1")
        page.save()

    return save


def order(shop: Shop) -> Task:
    key = shop.key()
    lines = one_line(shop)
    return Task(
        floor=PLAIN_HTTP,
        http=lambda api: api.send("POST", "/v1/orders", {"lines": lines}, key),
        catalogctl=["buy", lines[0]["item_number"], "--key", key],
        library=Call("orders.create", [lines], {"key": key}),
        with_two_urls=True,
        has_effect=is_order(shop, key, "state", "placed"),
    )


@cache
def postage(shop: Shop) -> int:
    return int(shop.api.send("POST", "/v1/items", {"title": "Postage", "cost": 0, "fee": True})["item_number"])


def order_with_fee(shop: Shop) -> Task:
    key = shop.key()
    number = shop.any_item()["item_number"]
    fee = postage(shop)
    lines = [{"item_number": number, "quantity": 1, "total": 1000}, {"item_number": fee, "quantity": 1, "total": 495}]
    return Task(
        http=lambda api: api.send("POST", "/v1/orders", {"lines": lines, "discount": 100}, key),
        catalogctl=["buy", number, "total=1000", fee, "total=495", "--discount", 100, "--key", key],
        library=Call("orders.create", [lines], {"discount": 100, "key": key}),
        has_effect=lambda: [line["total"] for line in shop.api.latest(f"/v1/orders/{key}")["basket"]] == [900, 495],
    )


def hold(shop: Shop) -> Task:
    key = shop.key()
    lines = one_line(shop)
    return Task(
        http=lambda api: api.send("POST", "/v1/holds", {"lines": lines}, key),
        catalogctl=["hold", lines[0]["item_number"], "--key", key],
        library=Call("holds.create", [lines], {"key": key}),
        has_effect=lambda: shop.api.latest(f"/v1/holds/{key}")["state"] == "held",
    )


def settle(shop: Shop) -> Task:
    key = placed(shop, "/v1/holds")
    return Task(
        http=lambda api: api.send("POST", f"/v1/holds/{key}/order"),
        catalogctl=["buy", "--hold", key],
        library=Call("holds.settle", [key]),
        has_effect=is_order(shop, key, "state", "placed"),
    )


def ship(shop: Shop) -> Task:
    key = placed(shop)
    return Task(
        http=lambda api: api.send("POST", f"/v1/orders/{key}/shipments", {}),
        catalogctl=["ship", key],
        library=Call("orders.ship", [key]),
        page=in_dialog(shop, key, "Ship"),
        has_effect=is_order(shop, key, "fulfilment", "shipped"),
    )


def take_back(shop: Shop) -> Task:
    key = placed(shop, shipped=True, locations=["main"])
    return Task(
        http=lambda api: api.send("POST", f"/v1/orders/{key}/returns", {}),
        catalogctl=["return", key],
        library=Call("orders.take_back", [key], {"key": shop.key()}),
        page=in_dialog(shop, key, "Return items"),
        has_effect=is_order(shop, key, "state", "returned"),
    )


def late_sale(shop: Shop) -> Task:
    number = shop.key()
    item = shop.any_item()["item_number"]
    lines = [{"item_number": item, "quantity": 1, "shipped": 1}]
    options = {"version": 1, "sold_at": f"{shop.last_day}T12:00:00Z"}
    path = f"/v1/channels/fair/orders/{number}"
    flags = ["--shipped", "--order-version", 1, "--sold-at", options["sold_at"]]
    return Task(
        http=lambda api: api.send("PUT", path, {"lines": lines, **options}),
        catalogctl=["channel", "report", "fair", number, item, *flags],
        library=Call("channels.report", ["fair", number, lines], options),
        has_effect=lambda: shop.api.latest(path)["reported"]["counts_at"].startswith(str(shop.last_day)),
    )


def change_price(shop: Shop) -> Task:
    number = shop.any_item()["item_number"]
    cost = shop.new_cost()
    return Task(
        http=lambda api: api.send("PATCH", f"/v1/items/{number}", {"cost": cost}),
        catalogctl=["change", number, "--cost", cost],
        library=Call("items.update", [number], {"cost": cost}),
        has_effect=lambda: shop.api.latest(f"/v1/items/{number}")["cost"] == cost,
    )


ROWS = [
    Row("order", "places an order (control)", order, seconds=0.4),
    Row("order-with-fee", "places an order with postage and a discount", order_with_fee),
    Row("hold", "holds a unit", hold),
    Row("settle", "turns a paid hold into its order", settle),
    Row("ship", "ships an order", ship),
    Row("return", "takes a shipped order back", take_back),
    Row("late-sale", "reports a channel's sale of an earlier day", late_sale),
    Row("change-price", "changes the price of one item", change_price),
]
