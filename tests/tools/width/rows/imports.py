"""Imports of files, their plan and their undo."""

from pathlib import Path

from ..api import Api, Json
from ..browser import Page
from ..catalogctl import catalogctl
from ..shop import Shop
from ..task import BATCH_ROUTE, Floor, Row, Task
from .bulk import all_have, changes, fifth, values


def price_list(shop: Shop, items: list[Json], cost: int) -> str:
    return shop.file(["SKU,Price", *(f"{item['sku']},{cost / 100:.2f}" for item in items)])


def batch_of_prices(items: list[Json], cost: int) -> Floor:
    rows = changes(items, cost=cost)
    return Floor(BATCH_ROUTE.name, lambda api: api.put_items(rows))


def preview(api: Api, path: str, **options: str) -> Json:
    return dict(api.request("POST", "/v1/items:preview", params=options, content=Path(path).read_bytes()).json())


def import_file(api: Api, path: str, **options: str) -> None:
    for request in preview(api, path, **options)["requests"]:
        api.send(request["method"], request["path"], request["body"], request.get("key"))


def plan_in_page(page: Page, path: str, count: int) -> str:
    """Times the plan of a price list, from the answer to the question what the file is for."""
    page.visit("import", "Choose a file")
    page.choose_file(path)
    page.button("It is a price list")
    page.stopwatch.start()
    page.press("It is a price list")
    return page.sees(f"Import {count:,} items")


def import_in_page(page: Page, path: str, count: int) -> str:
    plan_in_page(page, path, count)
    page.press(f"Import {count:,} items")
    return page.sees("Imported", within="dialog[open]")


def import_prices(shop: Shop, items: list[Json]) -> Task:
    cost = shop.new_cost()
    path = price_list(shop, items, cost)
    return Task(
        floor=batch_of_prices(items, cost),
        http=lambda api: import_file(api, path, existing="prices"),
        catalogctl=["import", path, "--existing", "prices"],
        page=lambda page: import_in_page(page, path, len(items)),
        has_effect=all_have(shop, items, "cost", cost),
    )


def import_delivery(shop: Shop) -> Task:
    items = sorted(shop.dice.sample(shop.goods, 20), key=lambda item: item["item_number"])
    path = shop.file(["SKU,Quantity", *(f"{item['sku']},7" for item in items)])
    rows = changes(items, add_quantity=7)
    expected = [int(str(units)) + 7 for units in values(shop, items, "quantity")]
    return Task(
        floor=Floor(BATCH_ROUTE.name, lambda api: api.send("POST", "/v1/stock:batch", {"counts": rows})),
        http=lambda api: import_file(api, path, stock="add", into="main"),
        catalogctl=["import", path, "--stock", "add", "--into", "main"],
        has_effect=lambda: values(shop, items, "quantity") == list(expected),
    )


def plan(shop: Shop) -> Task:
    items = fifth(shop)
    cost = shop.new_cost()
    path = price_list(shop, items, cost)
    return Task(
        floor=batch_of_prices(items, cost),
        http=lambda api: preview(api, path, existing="prices")["plan"],
        catalogctl=["import", path, "--existing", "prices", "--preview"],
        shows=f"rices that rise: {len(items)}",
        has_effect=lambda: cost not in values(shop, items[:1], "cost"),
    )


def undo(shop: Shop) -> Task:
    items = shop.goods[: min(500, shop.size.items // 5)]
    before = values(shop, items, "cost")
    path = price_list(shop, items, shop.new_cost())
    catalogctl(shop, shop.api.url, ["import", path, "--existing", "prices"])
    return Task(
        floor=batch_of_prices(items, shop.new_cost()),
        catalogctl=["undo", path, "--yes"],
        has_effect=lambda: values(shop, items, "cost") == before,
    )


def undo_in_page(shop: Shop) -> Task:
    items = shop.goods[: min(500, shop.size.items // 5)]
    before = values(shop, items, "cost")
    path = price_list(shop, items, shop.new_cost())

    def take_back(page: Page) -> str:
        import_in_page(page, path, len(items))
        page.stopwatch.start()
        page.press("Undo")
        page.press("Undo the import")
        return page.sees("The import is taken back", within="dialog[open]")

    return Task(
        floor=batch_of_prices(items, shop.new_cost()),
        page=take_back,
        has_effect=lambda: values(shop, items, "cost") == before,
    )


ROWS = [
    Row("import-ten", "imports ten prices", lambda shop: import_prices(shop, shop.dice.sample(shop.goods, 10))),
    Row("import-delivery", "imports a delivery of 20 rows", import_delivery),
    Row("import-plan", "shows what the prices of a fifth of the items would change", plan, is_long=True),
    Row("import-undo", "takes an import of 500 prices back", undo),
    Row("import-undo-page", "takes back an import of 500 prices that the page has made", undo_in_page),
]
