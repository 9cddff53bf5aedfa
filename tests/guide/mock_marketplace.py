"""A marketplace that sells by its own figures, and notifies late, repeatedly, out of order or never."""

from collections import Counter
from copy import deepcopy
from random import Random
from typing import Any

Json = dict[str, Any]


class Marketplace:
    def __init__(self, rng: Random, shelf: Counter[str]) -> None:
        self.rng, self.shelf = rng, shelf
        self.listings = {sku: 5 for sku in shelf}
        self.book: dict[str, Json] = {}
        self.notifications: list[Json] = []
        self.clock = 0
        self.events = Counter[str]()

    def order(self, number: str) -> Json:
        return deepcopy(self.book[number])

    def orders(self, changed_since: int) -> list[Json]:
        return [deepcopy(order) for order in self.book.values() if order["updated"] >= changed_since]

    def listed_skus(self) -> list[str]:
        return list(self.listings)

    def set_quantity(self, sku: str, quantity: int) -> None:
        if sku in self.listings:
            self.listings[sku] = quantity

    def sell(self, sku: str | None = None) -> None:
        order: Json = {"number": f"#{1000 + len(self.book)}", "cancelled": False, "lines": []}
        for _ in range(self.rng.randint(1, 3)):
            self._add_line(order, sku)
        self.book[order["number"]] = order
        self._changed(order, "sale")

    def change(self) -> None:
        """Does something to an order, mostly a recent one."""
        orders = list(self.book.values())
        if not orders:
            return
        order = self.rng.choice(orders[-8:] if self.rng.random() < 0.7 else orders)
        line = self.rng.choice(order["lines"])
        sku, unsent = line["sku"], line["ordered"] - line["sent"]
        event = self.rng.choice(["parcel"] * 4 + ["return"] * 3 + ["refund", "more", "line", "removal", "cancellation"])
        if order["cancelled"] and event != "return":
            event, order["cancelled"] = "reopening", False
        elif event == "parcel" and min(unsent, self.shelf[sku]) > 0:
            units = self.rng.randint(1, min(unsent, self.shelf[sku]))
            line["sent"] += units
            self.shelf[sku] -= units
        elif event == "return" and line["sent"] > line["restocked"]:
            line["restocked"] += 1
            self.shelf[sku] += 1
        elif event == "refund" and unsent:
            line["ordered"] -= 1
            self.listings[sku] += 1
        elif event == "more":
            line["ordered"] += 1
        elif event == "line":
            self._add_line(order)
        elif event == "removal" and not line["sent"] and len(order["lines"]) > 1:
            order["lines"].remove(line)
        elif event == "cancellation":
            order["cancelled"] = True
        else:
            return
        self._changed(order, event)

    def unsent(self) -> Counter[str]:
        """The units that its customers wait for."""
        units = Counter[str]()
        for order in self.book.values():
            for line in [] if order["cancelled"] else order["lines"]:
                units[line["sku"]] += line["ordered"] - line["sent"]
        return units

    def _add_line(self, order: Json, sku: str | None = None) -> None:
        # Now and then it sells what it should not have offered.
        offered = [sku for sku, units in self.listings.items() if units > 0 or self.rng.random() < 0.3]
        sku, units = sku or self.rng.choice(offered or list(self.listings)), self.rng.randint(1, 3)
        self.listings[sku] = max(0, self.listings[sku] - units)
        price = self.rng.choice([900, 1200])
        order["lines"].append({"sku": sku, "ordered": units, "price": price, "sent": 0, "restocked": 0})

    def _changed(self, order: Json, event: str) -> None:
        self.clock += 1
        order["updated"] = self.clock
        self.events[event] += 1
        self.notifications += [deepcopy(order)] * self.rng.choice([0, 1, 1, 2, 3])
