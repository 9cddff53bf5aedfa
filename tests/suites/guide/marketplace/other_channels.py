"""A till and a web shop, which sell from the same shelves as the marketplace."""

from itertools import count

from merchant import LOCATIONS
from world import World

from catalog_store import OutOfStock, params


class OtherChannels:
    def __init__(self, world: World) -> None:
        self.world = world
        self.store = world.store
        self.numbers = (f"#{number}" for number in count(1000))  # The marketplace has these numbers too.
        self.reported_web_orders: set[str] = set()

    def sell_at_the_till(self) -> None:
        world = self.world
        product = world.any_product()
        place = world.rng.choice(LOCATIONS)
        if not world.shelves[product, place]:
            return
        world.shelves[product, place] -= 1
        world.seen["till sale"] += 1
        lines: list[params.ReportLine] = [{"sku": world.skus[product], "quantity": 1, "shipped": 1}]
        if world.rng.random() < 0.3:
            exchanged = world.any_product()
            world.shelves[exchanged, place] += 1
            world.seen["exchange"] += 1
            lines.append({"sku": world.skus[exchanged], "quantity": -1})
        receipt = next(self.numbers)
        world.tell(lambda: self.store.channels.report("till", receipt, lines, version=1, locations=[place]))

    def sell_on_the_web(self) -> None:
        product = self.world.any_product()
        sku = self.world.skus[product]
        units = self.world.rng.randint(1, 2)
        key = next(self.numbers)

        def place(*, lost: bool | None = None) -> bool:
            try:
                self.store.orders.create([{"sku": sku, "quantity": units}], key=key, channel="web", lost=lost)
            except OutOfStock:
                return False
            return True

        def place_again() -> None:
            if not place(lost=True):  # It is paid, so it is a fact by now.
                self.store.channels.report("web", key, version=1, lines=[{"sku": sku, "quantity": units}])
                self.reported_web_orders.add(key)

        is_sold = place()
        self.world.seen["web sale" if is_sold else "web refusal"] += 1
        if is_sold:
            self.world.web_orders[key] = product, units
            self.world.since_backup.append(place_again)

    def cancel_on_the_web(self) -> None:
        if not self.world.web_orders:
            return
        key = self.world.rng.choice(list(self.world.web_orders))
        del self.world.web_orders[key]
        self.world.tell(
            lambda: self.store.channels.report("web", key, version=2, lines=[], cancelled=True)
            if key in self.reported_web_orders
            else self.store.orders.cancel(key)
        )
