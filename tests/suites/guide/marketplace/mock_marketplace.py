"""A marketplace's API. It sells by its own figures, and shows each product's present SKU in all its orders."""

from collections import Counter
from dataclasses import dataclass, field

from market import Json, Rejected


@dataclass
class Line:
    id: int
    product: str
    ordered: int
    price: int = 900
    sent: int = 0
    restocked: int = 0
    location: str | None = None
    # Units that the store's packers have sent, of which the marketplace has not heard yet.
    packed: int = 0


@dataclass
class Order:
    number: str
    lines: list[Line]
    location: str = "main"
    discount: int = 0
    cancelled: bool = False
    updated: int = 0
    fees: list[Json] = field(default_factory=list)

    def place_of(self, line: Line) -> tuple[str, str]:
        return line.product, line.location or self.location

    def amount(self) -> int:
        return sum(line.ordered * line.price for line in self.lines)


class Marketplace:
    def __init__(self, prefix: str = "#") -> None:
        self.prefix = prefix
        self.clock = 1_800_000_000
        # By product, which is named after its first SKU. A deleted product has no SKU.
        self.skus: dict[str, str] = {}
        self.listed_at: dict[str, int] = {}
        self.offered = Counter[str]()
        self.book: dict[str, Order] = {}
        self.last_line_id = 0
        self.calls = Counter[str]()
        # What a request for this order number or SKU raises.
        self.failures: dict[str, Exception] = {}

    def now(self) -> int:
        return self.clock

    def orders(self, changed_since: int) -> list[Json]:
        self.calls["orders"] += 1
        found = [self.document(order) for order in self.book.values() if order.updated >= changed_since]
        self.calls["orders listed"] += len(found)
        return found

    def order(self, number: str) -> Json:
        self.calls["order"] += 1
        if number in self.failures or number not in self.book:
            raise self.failures.get(number, Rejected("there is no such order"))
        return self.document(self.book[number])

    def listed_skus(self, changed_since: int) -> list[str]:
        self.calls["listed_skus"] += 1
        return [sku for product, sku in self.skus.items() if self.listed_at[product] >= changed_since]

    def set_quantity(self, sku: str, quantity: int) -> None:
        self.calls["set_quantity"] += 1
        if sku in self.failures:
            raise self.failures[sku]
        for product, listed in self.skus.items():
            if listed == sku:
                self.offered[product] = quantity

    def document(self, order: Order) -> Json:
        def shown(line: Line) -> Json:
            fields = {name: getattr(line, name) for name in ("id", "ordered", "sent", "restocked", "location")}
            return {**fields, "sku": self.skus.get(line.product), "total": line.ordered * line.price, "title": "A gift"}

        return {**vars(order), "lines": [shown(line) for line in order.lines]}

    def list_product(self, product: str, sku: str | None = None) -> None:
        self.skus[product] = sku or product
        self.listed_at[product] = self.clock
        self.offered.setdefault(product, 5)

    def new_line(self, product: str, units: int) -> Line:
        self.last_line_id += 1
        self.offered[product] = max(0, self.offered[product] - units)
        return Line(self.last_line_id, product, units)

    def sell(self, *products: str, units: int = 1) -> Order:
        order = Order(f"{self.prefix}{1000 + len(self.book)}", [self.new_line(product, units) for product in products])
        self.book[order.number] = order
        self.touch(order)
        return order

    def touch(self, order: Order, seconds_later: int = 1) -> None:
        self.clock += seconds_later
        order.updated = self.clock
