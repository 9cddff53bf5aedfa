"""The real shelves, and the comparison of the store and the marketplace with them.

The truth is what lies on those shelves and what customers wait for. No figure of the store enters it.
"""

import json
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from random import Random

import connector
from merchant import LOCATIONS, Merchant
from mock_marketplace import Marketplace

import cluster
from catalog_store import Store

PRODUCTS = [f"SKU-{number}" for number in range(30)]


class World:
    def __init__(self, seed: int, state_file: Path) -> None:
        self.rng = Random(seed)
        self.store = Store(cluster.URLS, timeout=cluster.TIMEOUT)
        self.state_file = state_file
        self.opening = {(product, place): self.rng.randint(0, 12) for product in PRODUCTS for place in LOCATIONS}
        self.shelves = Counter(self.opening)
        self.market = Marketplace()
        for product in PRODUCTS:
            self.market.list_product(product)
        self.merchant = Merchant(self.rng, self.market, self.shelves)
        self.seen = self.merchant.seen
        # The store's SKU of each product that it has.
        self.skus: dict[str, str] = {}
        self.untracked: str | None = None
        self.web_orders: dict[str, tuple[str, int]] = {}
        # What staff, web shop and till have told the store since the backup. They repeat it after the restore.
        self.since_backup: list[Callable[[], object]] = []

    def tell(self, request: Callable[[], object]) -> None:
        request()
        self.since_backup.append(request)

    def any_product(self) -> str:
        return self.rng.choice(list(self.skus))

    def sync(self, *, is_closed: bool = False) -> None:
        problems = connector.sync(self.store, self.market, self.state_file)
        assert problems == connector.Problems({}, {}, {}, is_closed), problems

    def differences(self) -> dict[str, str]:
        waiting = self.merchant.unsent()
        for product, units in self.web_orders.values():
            waiting[product] += units
        items = self.store.items.by_sku(self.skus.values(), stock=True, read="linearizable")
        wrong = {}
        for product in PRODUCTS:
            true = {"offered": 0}
            found = {"offered": self.market.offered[product]}
            if product in self.skus:
                item = items[self.skus[product]]
                shelves = {place: self.shelves[product, place] for place in LOCATIONS}
                spare = sum(shelves.values()) - waiting[product]
                self.seen["owed"] += spare < 0
                true |= {**shelves, "spare": spare, "sellable": max(0, spare), "committed": waiting[product]}
                if self.market.skus.get(product) == item.sku:
                    true["offered"] = max(0, spare)
                found |= dict.fromkeys(LOCATIONS, 0) | {at.location: at["on_shelf"] for at in item.locations or []}
                found["spare"] = item.quantity - (item.owed or 0)
                found |= {name: item[name] for name in ("sellable", "committed")}
            if found != true:
                wrong[product] = f"{found} instead of {true}"
        return wrong

    def sync_and_check(self) -> None:
        self.sync()
        wrong = self.differences()
        orders = [order for order in self.market.book.values() if any(line.product in wrong for line in order.lines)]
        assert not wrong, "\n".join([json.dumps(wrong, indent=1), *map(str, orders)])
