"""A marketplace, a web shop and a till sell from one shelf, through a killed leader and a restore.

The truth is what lies on that shelf and what customers wait for. No figure of the store enters it.
MARKETPLACE_SEED sets the seed.
"""

import json
import os
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from random import Random

import connector
from mock_marketplace import Marketplace

import cluster
from catalog_store import OutOfStock, Store, params

SKUS = [f"SKU-{number}" for number in range(30)]
# The marketplace lists these from the start. The store gets one in each part of the history, and never the last.
UNKNOWN = SKUS[-4:]
ROUNDS, STEPS = 4, 40


class World:
    def __init__(self, seed: int) -> None:
        self.rng, self.store = Random(seed), Store(cluster.URLS, timeout=cluster.TIMEOUT)
        self.opening = {sku: self.rng.randint(0, 25) for sku in SKUS}
        self.shelf = Counter(self.opening)
        self.market = Marketplace(self.rng, self.shelf)
        self.known: list[str] = []
        self.web_orders: dict[str, tuple[str, int]] = {}
        self.reported_web_orders: set[str] = set()
        # What staff, web shop and till have told the store since the backup. They repeat it after the restore.
        self.since_backup: list[Callable[[], object]] = []
        self.cursors = "{}"
        self.serial = 0
        self.seen = Counter[str]()

    def tell(self, request: Callable[[], object]) -> None:
        request()
        self.since_backup.append(request)

    def new_key(self) -> str:
        self.serial += 1
        return f"key-{self.serial}"

    def add_item(self, sku: str) -> None:
        self.known.append(sku)
        units = self.opening[sku]
        self.tell(lambda: self.store.items.batch([{"sku": sku, "title": sku, "cost": 9, "quantity": units}]))

    def deliver(self) -> None:
        sku, units, key = self.rng.choice(self.known), self.rng.randint(1, 8), self.new_key()
        self.shelf[sku] += units
        self.tell(lambda: self.store.stock.batch([{"sku": sku, "add_quantity": units}], key=key))

    def sell_at_the_till(self) -> None:
        sku, receipt = self.rng.choice(self.known), f"#{1000 + self.serial}"  # The marketplace has these numbers too.
        self.serial += 1
        if self.shelf[sku] > 0:
            self.shelf[sku] -= 1
            line: params.ReportLine = {"sku": sku, "quantity": 1, "shipped": 1}
            self.tell(lambda: self.store.channels.report("till", receipt, version=1, lines=[line]))
            self.seen["till sale"] += 1

    def sell_on_the_web(self) -> None:
        sku, units, key = self.rng.choice(self.known), self.rng.randint(1, 2), self.new_key()

        def place() -> bool:
            try:
                self.store.orders.create([{"sku": sku, "quantity": units}], key=key, channel="web")
            except OutOfStock:
                return False
            return True

        def place_again() -> None:
            if not place():  # It is paid, so it is a fact by now.
                self.store.channels.report("web", key, version=1, lines=[{"sku": sku, "quantity": units}])
                self.reported_web_orders.add(key)

        is_sold = place()
        self.seen["web sale" if is_sold else "web refusal"] += 1
        if is_sold:
            self.web_orders[key] = sku, units
            self.since_backup.append(place_again)

    def cancel_on_the_web(self) -> None:
        if not self.web_orders:
            return
        key = self.rng.choice(list(self.web_orders))
        del self.web_orders[key]
        self.tell(
            lambda: self.store.channels.report("web", key, version=2, lines=[], cancelled=True)
            if key in self.reported_web_orders
            else self.store.orders.cancel(key)
        )

    def notify(self) -> None:
        if waiting := self.market.notifications:
            order = waiting.pop(self.rng.randrange(len(waiting)))
            self.seen["outdated notification"] += order != self.market.book[order["number"]]
            connector.report(self.store, order)

    def sync(self) -> None:
        # As text, because the cursors are all that a connector keeps.
        self.cursors = json.dumps(connector.sync(self.store, self.market, json.loads(self.cursors)))

    def trade(self) -> None:
        steps = {self.market.sell: 3, self.market.change: 8, self.notify: 7, self.sell_on_the_web: 3}
        steps |= {self.cancel_on_the_web: 1, self.sell_at_the_till: 2, self.deliver: 1}
        for _ in range(ROUNDS):
            for step in self.rng.choices(list(steps), list(steps.values()), k=STEPS):
                step()
            self.sync()
            self.check()

    def differences(self) -> dict[str, str]:
        waiting = self.market.unsent()
        for sku, units in self.web_orders.values():
            waiting[sku] += units
        items = cluster.send("GET", "/v1/items?stock=true&limit=100&read=linearizable")["items"]
        by_sku, wrong = {item.get("sku"): item for item in items}, {}
        for sku in SKUS:
            spare, item = self.shelf[sku] - waiting[sku], by_sku.get(sku, {})
            true = {"listed": 0}
            if sku in self.known:
                true = dict.fromkeys(["listed", "quantity", "sellable"], max(0, spare))
                true |= {"owed": max(0, -spare), "committed": waiting[sku], "on_shelf": self.shelf[sku]}
                self.seen["owed"] += spare < 0
            found = {name: {**item, "listed": self.market.listings[sku]}.get(name, 0) for name in true}
            if found != true:
                wrong[sku] = f"{found} instead of {true}"
        return wrong

    def check(self) -> None:
        wrong = self.differences()
        assert not wrong, json.dumps(wrong, indent=1)

    def match(self, sku: str) -> None:
        self.market.sell(sku)
        self.market.sell()  # So that the cursor passes the first order.
        self.sync()
        self.add_item(sku)
        self.sync()
        self.check()


def only_what_can_be_bought_is_offered(world: World) -> None:
    paused, withdrawn, untracked = world.known[:3]
    world.store.stock.batch([{"sku": sku, "add_quantity": 1000} for sku in (paused, withdrawn)], key="plenty")
    world.sync()
    assert world.market.listings[paused] > 0 and world.market.listings[withdrawn] > 0
    world.store.items.update(paused, on_sale=False)
    world.store.items.update(untracked, tracked=False)
    world.sync()
    offered = [world.market.listings[sku] for sku in (paused, untracked)]
    assert offered == [0, connector.PLENTY], offered
    # Apart from those, because a withdrawal makes the connector look up every listing.
    world.store.items.withdraw(withdrawn)
    world.sync()
    assert world.market.listings[withdrawn] == 0


def a_kit_and_its_part_share_their_units(world: World) -> None:
    store = world.store
    market = world.market
    store.items.create(sku="CAN", title="Can", topic="Beer", cost=349, quantity=7)
    market.listings.update(CAN=0, TWO=0)
    line = {"sku": "TWO", "ordered": 2, "price": 599, "sent": 0, "restocked": 0}
    order = market.book["kit"] = {"number": "kit", "cancelled": False, "lines": [line]}

    def expect(cans: int, packs: int, owed: int = 0) -> None:
        world.sync()
        found = market.listings["CAN"], market.listings["TWO"], store.stock.get("CAN").owed or 0
        assert found == (cans, packs, owed), (found, order)

    def change(**figures: int) -> None:
        line.update(figures)
        market.clock += 1
        order["updated"] = market.clock

    change()
    expect(cans=7, packs=0)
    store.items.create(sku="TWO", title="Two-pack", topic="Beer", cost=650, parts=[{"sku": "CAN", "quantity": 2}])
    expect(cans=3, packs=1)
    assert store.channels.get(connector.CHANNEL, "kit").total == 1198
    change(ordered=4, sent=2)
    expect(cans=0, packs=0, owed=1)
    change(restocked=1)
    expect(cans=1, packs=0)
    order["cancelled"] = True
    change()
    expect(cans=5, packs=2)
    # From here on, only the feed tells the connector of the kit.
    market.sell(SKUS[5])
    world.sync()
    store.orders.create([{"sku": "CAN", "quantity": 2}], key="loose")
    expect(cans=3, packs=1)


def main() -> None:
    seed = int(os.environ.get("MARKETPLACE_SEED", "1"))
    print(f"MARKETPLACE_SEED={seed}", flush=True)
    world = World(seed)
    world.store.shop.update(shipments=True, strict_stock=True)
    for sku in SKUS[: -len(UNKNOWN)]:
        world.add_item(sku)

    with ThreadPoolExecutor() as pool:
        killed = pool.submit(cluster.kill_leader)
        world.trade()
        killed.result()
    world.match(UNKNOWN[0])

    restore = cluster.back_up()
    world.since_backup.clear()
    world.trade()
    world.match(UNKNOWN[1])
    restore()
    for request in world.since_backup:
        request()
    assert world.differences(), "the restore has lost nothing of the marketplace"
    world.sync()
    world.check()

    world.trade()
    world.match(UNKNOWN[2])
    while world.market.notifications:
        world.notify()
    world.check()
    unmatched = {order.reference for order in world.store.orders.list(channel=connector.CHANNEL, unmatched=True)}
    strangers = {
        number
        for number, order in world.market.book.items()
        if any(line["sku"] == UNKNOWN[-1] and line["ordered"] for line in order["lines"])
    }
    cancelled = {number for number, order in world.market.book.items() if order["cancelled"]}
    assert unmatched - cancelled == strangers - cancelled, (unmatched, strangers)
    only_what_can_be_bought_is_offered(world)
    a_kit_and_its_part_share_their_units(world)

    seen = world.seen + world.market.events
    print(dict(seen))
    wanted = {"owed", "outdated notification", "till sale", "web sale", "web refusal"}
    wanted |= {"parcel", "return", "refund", "more", "removal", "cancellation", "reopening"}
    assert wanted <= set(seen), f"this history lacks {wanted - set(seen)}"


if __name__ == "__main__":
    main()
