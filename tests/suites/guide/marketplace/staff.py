"""What staff do in the store while the marketplace sells."""

from collections.abc import Iterator
from contextlib import contextmanager
from unittest import TestCase

from merchant import LOCATIONS
from mock_marketplace import Line, Order
from recording import CHANNEL
from world import World

from catalog_store import params


class Staff:
    def __init__(self, world: World) -> None:
        self.world = world
        self.store = world.store

    def add_item(self, product: str) -> None:
        self.world.skus[product] = product
        item: params.NewItem = {"sku": product, "title": product, "topic": "Gifts", "cost": 9}
        item["quantity"] = self.world.opening[product, "main"]
        item["locations"] = [{"location": "north", "quantity": self.world.opening[product, "north"]}]
        self.world.tell(lambda: self.store.items.create(**item))

    def add_item_that_has_sold(self, product: str) -> None:
        self.world.market.sell(product)
        self.world.sync()
        self.add_item(product)
        self.world.sync_and_check()

    def deliver(self) -> None:
        world = self.world
        product = world.any_product()
        place = world.rng.choice(LOCATIONS)
        units = world.rng.randint(1, 8)
        if product != world.untracked:
            world.shelves[product, place] += units
            row: params.StockRow = {"sku": world.skus[product], "add_quantity": units, "location": place}
            world.tell(lambda: self.store.stock.batch([row]))

    def pack(self) -> None:
        """The marketplace hears of this parcel later, or never."""
        world = self.world
        world.sync()
        packable = [pair for pair in self._lines()[-16:] if world.merchant.can_send(*pair)]
        if not packable:
            return
        order, line = world.rng.choice(packable)
        product, place = order.place_of(line)
        stored = self.store.channels.get(CHANNEL, order.number)
        self.store.orders.ship(stored.id, lines=[{"sku": world.skus[product], "quantity": 1}], from_=place)
        line.packed += 1
        world.shelves[product, place] -= 1

    def count_before_a_return_is_reported(self) -> None:
        """The store then has a unit too many, so it must name that item. Another count repairs it."""
        world = self.world
        order, line = self._line_that_has_left()
        product, place = order.place_of(line)
        world.merchant.restock(order, line)
        self._count(product, place)
        world.market.touch(order)
        with TestCase().assertLogs("connector") as logged:
            world.sync()
        number = self.store.items.get(world.skus[product]).item_number
        assert f"{order.number!r}, item {number}: counted-since" in "".join(logged.output), logged.output
        assert list(world.differences()) == [product]
        self._count(product, place)
        world.sync_and_check()

    def rename_a_product(self) -> None:
        """First on the marketplace, which sells it under its new SKU before the store has that."""
        world = self.world
        product = self._line_that_has_left()[1].product
        old = world.skus[product]
        new = f"{old}-new"
        world.merchant.rename(product, new)
        world.sync_and_check()
        world.market.sell(product)
        world.sync()
        world.skus[product] = new
        world.tell(lambda: self.store.items.update(old, sku=new))
        world.sync_and_check()

    def delete_a_product(self) -> None:
        self.world.merchant.rename(self._line_that_has_left()[1].product, None)
        self.world.sync_and_check()

    @contextmanager
    def one_item_untracked(self) -> Iterator[None]:
        world = self.world
        product = world.rng.choice([product for product in world.skus if product in world.market.skus])
        world.untracked = product
        self.store.items.update(world.skus[product], tracked=False)
        order = world.market.sell(product, units=3)
        world.merchant.send(order, order.lines[0])
        yield
        self.store.items.update(world.skus[product], tracked=True)
        world.untracked = None

    def _count(self, product: str, place: str) -> None:
        units = self.world.shelves[product, place]
        sku = self.world.skus[product]
        shelves = self.store.stock.get(sku, read="linearizable").locations or []
        expected = sum(shelf["on_shelf"] for shelf in shelves if shelf.location == place)
        self.store.stock.count(sku, on_shelf=units, if_on_shelf=expected, location=place, accept_shortage=True)

    def _lines(self) -> list[tuple[Order, Line]]:
        """Those whose product both systems have."""
        products = self.world.skus.keys() & self.world.market.skus.keys()
        orders = self.world.market.book.values()
        return [(order, line) for order in orders for line in order.lines if line.product in products]

    def _line_that_has_left(self) -> tuple[Order, Line]:
        return self.world.rng.choice([(order, line) for order, line in self._lines() if line.sent > line.restocked])
