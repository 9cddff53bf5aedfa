"""Matches the lines of an Oscar order with the lines of the same order in the store."""

from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from oscar.core.loading import get_model

from catalog_store import types

from .conf import setting

# Quantities by item number. SKUs cannot be the keys, because a part of a kit (bundle) may have no SKU.
Units = Counter[int]


@dataclass
class Match:
    """A line of the store's order, with the quantities that Oscar has recorded as shipped and returned."""

    id: str | None
    """The line's id in the store, or None if the order has no `basket` and therefore one line per SKU."""
    sku: str | None
    quantity: int
    parts: Units
    """The stock that one unit of this line uses: the parts of a kit (bundle), or else the item itself."""
    taken_back: Units
    """The units that the store has recorded as returned."""
    oscar_line: int | None = None
    """The primary key of the matching Oscar line, or None unless exactly one Oscar line matches."""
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
    """Returns how many units of an Oscar line have had a shipping event listed in the setting `events_setting`.

    A unit with several such events counts once.
    """
    events = get_model("order", "ShippingEventType").objects.filter(code__in=setting(events_setting))
    return max((int(line.shipping_event_quantity(event)) for event in events), default=0)


def matches(order: Any, sold: types.Order) -> list[Match]:
    """Matches the store's order lines with Oscar's lines.

    Lines with the same SKU are paired by position, because both systems keep them in the order of the customer's
    basket.
    """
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
            # The numbers of lines differ: Oscar's lines were merged when sent, or the shop has edited the order.
            _count_events(in_store, in_oscar)
    return found


def unsent_parcel(order: Any, sold: types.Order) -> Units:
    """Returns the units that are recorded as shipped in Oscar, but not yet in the store."""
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
