"""The seeded sales in SQLite, with good indexes: the floor of the reports, and what they must say."""

import sqlite3
from datetime import date
from typing import Any

from .api import Json
from .seed import UNITS, shelves

TABLES = """
    create table items (item integer primary key, title text, sku text, cost integer);
    create table shelves (item integer, location text, units integer, primary key (item, location)) without rowid;
    create table sales (day text, item integer, location text, units integer, amount integer);
"""
INDEXES = """
    create index by_item on sales (item, location, day, units, amount);
    create index by_day on sales (day, units, amount);
    analyze;
"""
BY_ITEM = """
    select item, title, sku, sum(units), sum(amount) from sales join items using (item)
    where day between ? and ? group by item order by 4 desc, item
"""
BY_MONTH = "select substr(day, 1, 7), sum(units), sum(amount) from sales where day between ? and ? group by 1"
STOCK = """
    select item, location, title, sku, cost, units - (
        select coalesce(sum(units), 0) from sales where item = shelves.item and location = shelves.location and day <= ?
    ) from shelves join items using (item)
"""


class Ledger:
    def __init__(self, items: list[Json]) -> None:
        self._database = sqlite3.connect(":memory:")
        self._database.executescript(TABLES)
        self._database.executemany("insert into items values (:item_number, :title, :sku, :cost)", items)
        goods = [item["item_number"] for item in items if "parts" not in item]
        rows = [(number, location, UNITS) for number in goods for location in shelves(number)]
        self._database.executemany("insert into shelves values (?, ?, ?)", rows)

    def add(self, day: date, location: str, lines: list[Json], sign: int = 1) -> None:
        """Records the lines of an order, or with the sign -1 their return."""
        for line in lines:
            units = sign * line["quantity"]
            row = (str(day), line["item_number"], location, units, units * line["unit_cost"])
            self._database.execute("insert into sales values (?, ?, ?, ?, ?)", row)

    def index(self) -> None:
        self._database.executescript(INDEXES)

    def query(self, text: str, *days: date) -> list[Any]:
        return self._database.execute(text, list(map(str, days))).fetchall()
