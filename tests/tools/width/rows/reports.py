"""Reports of sales and of past stock. Their days vary, so that no sample profits from an earlier one."""

import re
from datetime import date, timedelta

from .. import ledger
from ..browser import Page
from ..library import Call
from ..seed import shelves
from ..shop import Shop
from ..task import Row, Task, sqlite


def about_a_year(shop: Shop) -> tuple[date, date]:
    return shop.first_day + timedelta(shop.serial() % 13), shop.last_day


def rows_shown(page: Page, address: str) -> int:
    shown = page.go(address, " is ready.")
    page.stopwatch.stop()
    total = re.search(r" of ([\d,]+) rows", shown)
    return int(total[1].replace(",", "")) if total else 0


def sales_by_item(shop: Shop) -> Task:
    first, last = about_a_year(shop)
    return Task(
        floor=sqlite(shop, ledger.BY_ITEM, first, last),
        http=lambda api: api.download("/v1/sales:export", by="item", to=last, **{"from": first}),
        catalogctl=["sales", "--by", "item", "--from", first, "--to", last, "-o", "csv"],
        page=lambda page: rows_shown(page, f"reports?period=range&from={first}&to={last}&by=item"),
        entries=len(shop.ledger.query(ledger.BY_ITEM, first, last)),
        columns=("item_number",),
    )


def sales_by_month(shop: Shop) -> Task:
    first, last = about_a_year(shop)
    query = {"by": "month", "from": str(first), "to": str(last)}
    net_amount = sum(amount for _, _, amount in shop.ledger.query(ledger.BY_MONTH, first, last))
    return Task(
        floor=sqlite(shop, ledger.BY_MONTH, first, last),
        http=lambda api: api.get("/v1/sales", **query),
        catalogctl=["sales", "--by", "month", "--from", first, "--to", last, "-o", "json"],
        library=Call("sales.get", options=query),
        shows=str(net_amount),
    )


def closing_stock(shop: Shop) -> Task:
    day = shop.last_day - timedelta(24 + shop.serial() % 13)
    return Task(
        floor=sqlite(shop, ledger.STOCK, day),
        http=lambda api: api.download("/v1/stock:export", day=day),
        catalogctl=["stock", "--day", day, "-o", "csv"],
        library=Call("stock.report", options={"day": str(day)}, counted="rows"),
        page=lambda page: rows_shown(page, f"reports/stock?day={day}"),
        entries=sum(len(shelves(item["item_number"])) for item in shop.goods),
        columns=("item_number", "location"),
    )


ROWS = [
    Row("sales-by-item", "reads a year's sales of all items", sales_by_item, is_long=True),
    Row("sales-by-month", "reads a year's sales by month", sales_by_month),
    Row("closing-stock", "reads the stock of all shelves, a month ago", closing_stock),
]
