"""Pairs the lines of Oscar's order with those of the store's."""

from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from oscar.core.loading import get_model

from catalog_store import types

from .conf import setting

# By item number, because a kit's part need not have a SKU.
Units = Counter[int]


@dataclass
class Match:
    """A line of the store's order, and what Oscar says has become of it."""

    id: str | None
    """None if the order has no basket. It has one line for each SKU then."""
    sku: str | None
    quantity: int
    parts: Units
    """What one unit takes from the stock: a kit's parts, or the item itself."""
    taken_back: Units
    """What the store has as returned."""
    oscar_line: int | None = None
    """The primary key, if exactly one of Oscar's lines corresponds to it."""
    shipped: int = 0
    returned: int = 0

    def units(self, quantity: int) -> Units:
        return +Units({item: each * quantity for item, each in self.parts.items()})


def by_item(rows: Iterable[types.UnitsOfItem | types.UnitsToShip | types.OrderLine] | None) -> Units:
    units = Units()
    for row in rows or []:
        units[row.item_number] += row.quantity
    return units


def passed(line: Any, events_setting: str) -> int:
    """The units of Oscar's line that have passed these shipping events. They count once, even after several."""
    events = get_model("order", "ShippingEventType").objects.filter(code__in=setting(events_setting))
    return max((int(line.shipping_event_quantity(event)) for event in events), default=0)


def matches(order: Any, sold: types.Order) -> list[Match]:
    """Both systems keep the lines of one SKU in the order of the customer's basket."""
    found = _store_lines(sold)
    oscar_lines = list(order.lines.order_by("pk"))
    for sku in {match.sku for match in found}:
        in_store = [match for match in found if match.sku == sku]
        in_oscar = [line for line in oscar_lines if line.partner_sku == sku]
        if len(in_store) == len(in_oscar):
            for match, line in zip(in_store, in_oscar, strict=True):
                match.oscar_line = line.pk
                _count_events([match], [line])
        else:
            # They were sent as one line, or the shop has edited the order since.
            _count_events(in_store, in_oscar)
    return found


def unsent_parcel(order: Any, sold: types.Order) -> Units:
    """What Oscar has shipped, and the store has not."""
    shipped = sum((match.units(match.shipped) for match in matches(order, sold)), Units())
    return shipped - by_item(sold.shipped)


def _count_events(in_store: list[Match], in_oscar: list[Any]) -> None:
    shipped = sum(passed(line, "SHIPPED_EVENTS") for line in in_oscar)
    returned = sum(passed(line, "RETURNED_EVENTS") for line in in_oscar)
    for match in in_store:
        match.shipped = min(shipped, match.quantity)
        match.returned = min(returned, match.quantity)
        shipped -= match.shipped
        returned -= match.returned


def _store_lines(sold: types.Order) -> list[Match]:
    if not sold.basket:
        returned = by_item(sold.returned)
        return [Match(None, row.sku, row.quantity, Units([row.item_number]), returned) for row in sold.lines]
    found = []
    for line in sold.basket:
        parts = {part.item_number: part.quantity for part in line.parts or []} or {line.item_number: 1}
        taken_back = {part.item_number: part.returned for part in line.parts or []} or {line.item_number: line.returned}
        found.append(Match(line.id, line.sku, line.quantity, Units(parts), Units(taken_back)))
    return found
