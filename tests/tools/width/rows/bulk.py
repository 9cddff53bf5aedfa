"""Changes of several items."""

from collections.abc import Callable
from dataclasses import replace

from ..api import BATCH, Json
from ..browser import Page
from ..library import Call
from ..seed import SALE_TOPIC
from ..shop import Shop
from ..task import BATCH_ROUTE, Floor, Row, Task


def numbers_of(items: list[Json]) -> list[int]:
    return [item["item_number"] for item in items]


def fifth(shop: Shop) -> list[Json]:
    return shop.goods[: shop.size.items // 5]


def changes(items: list[Json], **change: object) -> list[Json]:
    return [{"item_number": number, **change} for number in numbers_of(items)]


def values(shop: Shop, items: list[Json], field: str) -> list[object]:
    """What the store now has in a field of these items."""
    found: list[object] = []
    for first in range(0, len(items), BATCH):
        numbers = ",".join(map(str, numbers_of(items[first : first + BATCH])))
        page = shop.api.latest("/v1/items", numbers=numbers, on_sale="any", attributes=False)
        found += [item.get(field) for item in page["items"]]
    return found


def all_have(shop: Shop, items: list[Json], field: str, value: object) -> Callable[[], bool]:
    return lambda: values(shop, items, field) == [value] * len(items)


def change(shop: Shop, items: list[Json], field: str, value: object, *flags: object) -> Task:
    rows = changes(items, **{field: value})
    numbers = list(map(str, numbers_of(items)))
    selection = numbers if len(items) <= 10 else ["--file", shop.file(numbers, "txt")]
    return Task(
        floor=BATCH_ROUTE,
        http=lambda api: api.put_items(rows),
        catalogctl=["change", *selection, *flags, "--yes"],
        library=Call("items.batch", [rows], {"existing": "update"}),
        has_effect=all_have(shop, items, field, value),
    )


def change_prices(shop: Shop, items: list[Json]) -> Task:
    cost = shop.new_cost()
    return change(shop, items, "cost", cost, "--cost", cost)


def change_two(shop: Shop) -> Task:
    return change_prices(shop, shop.dice.sample(shop.goods, 2))


def change_topic_prices(shop: Shop) -> Task:
    items = [item for item in shop.goods if item["topic"] == SALE_TOPIC]
    cost = shop.new_cost()

    def in_page(page: Page) -> str:
        page.visit(f"items?topic={SALE_TOPIC}", "Select all")
        page.press("Select all")
        page.sees(f"{len(items)} items selected")
        page.press("Change price")
        page.fill("how", "fixed")
        page.fill("cost", f"{cost / 100:.2f}")
        page.press("Preview")
        confirm = f"Change {len(items)} items"
        page.button(confirm)
        page.stopwatch.start()
        page.press(confirm)
        return page.sees(f"Done: {len(items)} items", within="dialog[open]")

    return replace(change(shop, items, "cost", cost, "--cost", cost), page=in_page)


def change_fifth(shop: Shop) -> Task:
    return replace(change_prices(shop, fifth(shop)), library=None)


def hide_fifth(shop: Shop) -> Task:
    task = change(shop, fifth(shop), "on_sale", False, "--on-sale", "no")
    return replace(task, library=None, clean_up=lambda: shop.api.put_items(changes(fifth(shop), on_sale=True)))


def withdraw(shop: Shop) -> Task:
    topic = shop.key()
    rows = [{"sku": f"{topic}-{at}", "title": "Leftover", "topic": topic, "cost": 100} for at in range(100)]
    shop.api.send("POST", "/v1/items:batch", {"items": rows})
    items = shop.api.latest("/v1/items", topic=topic)["items"]

    def in_page(page: Page) -> str:
        page.visit(f"items?topic={topic}", "Select all")
        page.press("Select all")
        page.sees("100 items selected")
        page.press("Withdraw")
        page.button("Withdraw 100 items")
        page.stopwatch.start()
        page.press("Withdraw 100 items")
        return page.sees("Done: 100 items", within="dialog[open]")

    hidden = changes(items, on_sale=False)
    return Task(
        floor=Floor(BATCH_ROUTE.name, lambda api: api.put_items(hidden)),
        catalogctl=["withdraw", "--file", shop.file(list(map(str, numbers_of(items))), "txt"), "--yes"],
        page=in_page,
        has_effect=lambda: not shop.api.latest("/v1/items", topic=topic, on_sale="any")["items"],
    )


ROWS = [
    Row("change-two", "changes the prices of two items", change_two),
    Row("change-500", "changes the 500 prices of a topic", change_topic_prices),
    Row("change-fifth", "changes the prices of a fifth of the items", change_fifth, is_long=True),
    Row("hide-fifth", "takes a fifth of the items off sale", hide_fifth, is_long=True),
    Row("withdraw-100", "withdraws 100 items", withdraw),
]
