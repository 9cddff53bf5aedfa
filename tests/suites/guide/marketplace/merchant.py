"""What a merchant does on the marketplace, and what that does to the real shelves."""

from collections import Counter
from random import Random

from mock_marketplace import Line, Marketplace, Order

LOCATIONS = ["main", "north"]
# Each is a method that returns whether it was possible, here with its weight.
EDITS = {"send": 5, "restock": 3, "refund": 1, "sell_more": 1, "add_line": 1, "remove_line": 1, "cancel": 1}
EDITS |= {"split_line": 2, "merge_lines": 3, "move_line": 1, "move_order": 2, "correct_price": 1, "give_discount": 1}


class Merchant:
    def __init__(self, rng: Random, market: Marketplace, shelves: Counter[tuple[str, str]]) -> None:
        self.rng = rng
        self.market = market
        self.shelves = shelves
        self.seen = Counter[str]()

    def sell(self) -> None:
        order = self.market.sell()
        for _ in range(self.rng.randint(1, 3)):
            self.add_line(order)

    def edit(self) -> None:
        """Does something to an order, mostly a recent one, and often within the second of its last change."""
        orders = list(self.market.book.values())
        if not orders:
            return
        order = self.rng.choice(orders[-8:] if self.rng.random() < 0.7 else orders)
        [edit] = self.rng.choices(list(EDITS), list(EDITS.values()))
        if order.cancelled and edit != "restock":
            edit = "reopen"
        elif any(line.packed for line in order.lines) and edit not in ("cancel", "correct_price", "give_discount"):
            edit = "enter_packed"
        if getattr(self, edit)(order, self.rng.choice(order.lines)):
            self.seen[edit] += 1
            order.discount = min(order.discount, order.amount())
            self.market.touch(order, seconds_later=self.rng.choice([0, 0, 0, 200]))

    def rename(self, product: str, sku: str | None) -> None:
        """None deletes the product. Either changes its old orders, and not all of them get a new time."""
        if sku:
            self.market.list_product(product, sku)
        else:
            del self.market.skus[product]
            del self.market.offered[product]
        for order in self.market.book.values():
            if any(line.product == product for line in order.lines) and self.rng.random() < 0.7:
                self.market.touch(order)

    def unsent(self) -> Counter[str]:
        """The units that the marketplace's customers wait for."""
        units = Counter[str]()
        for order in self.market.book.values():
            for line in [] if order.cancelled else order.lines:
                units[line.product] += line.ordered - line.sent - line.packed
        return units

    def can_send(self, order: Order, line: Line) -> int:
        return 0 if order.cancelled else min(line.ordered - line.sent - line.packed, self.shelves[order.place_of(line)])

    def send(self, order: Order, line: Line) -> bool:
        units = min(self.rng.randint(1, 3), self.can_send(order, line))
        line.sent += units
        self.shelves[order.place_of(line)] -= units
        return units > 0

    def enter_packed(self, order: Order, _: Line) -> bool:
        for line in order.lines:
            line.sent += line.packed
            line.packed = 0
        return True

    def restock(self, order: Order, line: Line) -> bool:
        if line.sent == line.restocked:
            return False
        line.restocked += 1
        self.shelves[order.place_of(line)] += 1
        return True

    def refund(self, _: Order, line: Line) -> bool:
        if line.ordered == line.sent:
            return False
        line.ordered -= 1
        self.market.offered[line.product] += line.product in self.market.skus
        return True

    def sell_more(self, _: Order, line: Line) -> bool:
        line.ordered += 1
        return True

    def add_line(self, order: Order, _: Line | None = None) -> bool:
        # Now and then the marketplace sells what it should not have offered.
        offered = [product for product in self.market.skus if self.market.offered[product] or self.rng.random() < 0.3]
        product = self.rng.choice(offered or list(self.market.skus))
        order.lines.append(self.market.new_line(product, self.rng.randint(1, 3)))
        return True

    def remove_line(self, order: Order, line: Line) -> bool:
        if line.sent or len(order.lines) == 1:
            return False
        order.lines.remove(line)
        return True

    def cancel(self, order: Order, _: Line) -> bool:
        order.cancelled = True
        return True

    def reopen(self, order: Order, _: Line) -> bool:
        order.cancelled = False
        return True

    def split_line(self, order: Order, line: Line) -> bool:
        if line.ordered < 2 or line.product not in self.market.skus:
            return False
        new = self.market.new_line(line.product, 0)
        new.location = line.location
        for figure in ("ordered", "sent", "restocked"):
            setattr(new, figure, min(1, getattr(line, figure)))
            setattr(line, figure, getattr(line, figure) - getattr(new, figure))
        order.lines.insert(0, new)
        return True

    def merge_lines(self, order: Order, line: Line) -> bool:
        others = [other for other in order.lines if other is not line and order.place_of(other) == order.place_of(line)]
        for other in others:
            line.ordered += other.ordered
            line.sent += other.sent
            line.restocked += other.restocked
            order.lines.remove(other)
        return bool(others)

    def move_line(self, order: Order, line: Line) -> bool:
        if line.sent:
            return False
        [line.location] = set(LOCATIONS) - {line.location or order.location}
        return True

    def move_order(self, order: Order, _: Line) -> bool:
        for line in order.lines:
            if line.sent:
                line.location = line.location or order.location
        [order.location] = set(LOCATIONS) - {order.location}
        return True

    def correct_price(self, _: Order, line: Line) -> bool:
        line.price = self.rng.randint(1, 899)
        return True

    def give_discount(self, order: Order, _: Line) -> bool:
        order.discount = self.rng.randint(1, 500)
        return True
