"""Finds the returns that the store lacks: units that came back, and the rest of a cancelled order."""

from typing import Any

from catalog_store import params, types

from .conf import setting
from .matching import Match, Units, by_item, matches


def next_return(order: Any, sold: types.Order) -> params.NewReturn | None:
    """Returns the next return that the store lacks, or None.

    A return identifies its order line, because one SKU may have been sold at several prices. It never has
    `restock`, because True would claim that no count has included the units.
    """
    lines = matches(order, sold)
    for line in lines:
        if units := line.units(line.returned) - line.taken_back:
            return {**_request(line, units), "unshipped": False}
    if order.status not in setting("CANCELLED_STATUSES"):
        return None
    if sold.to_ship:
        for line in lines:
            if units := _not_with_customer(line) & by_item(sold.to_ship):
                return {**_request(line, units), "unshipped": True}
        return {"unshipped": True}
    if not setting("RETURNED_EVENTS"):
        return None
    for line in lines:
        units = _not_with_customer(line)
        if sold.fulfilment:
            # Staff may have recorded shipments in the store that Oscar does not have, so take back only real returns.
            units &= line.units(line.returned) & _came_back_unreported(lines, sold)
        if units:
            return _request(line, units)
    return None


def unshipped_lines(order: Any, sold: types.Order) -> list[params.ReturnLine]:
    """Returns the units that Oscar has not shipped, regardless of the returns that the store has recorded."""
    rest: list[params.ReturnLine] = []
    for line in sorted(matches(order, sold), key=lambda line: str(line.sku)):
        if units := line.quantity - line.shipped:
            rest.append({"line": line.id, "quantity": units} if line.id else {"sku": str(line.sku), "quantity": units})
    return rest


def _not_with_customer(line: Match) -> Units:
    """The units that the store still has as sold, although Oscar has not shipped them, or has got them back."""
    kept = max(line.shipped - line.returned, 0)
    return line.units(line.quantity - kept) - line.taken_back


def _came_back_unreported(lines: list[Match], sold: types.Order) -> Units:
    """Returns the units that customers sent back according to Oscar, and that the store has not recorded.

    The order must have nothing left to ship, so that its `returned` includes all units that were never shipped.
    """
    never_left = by_item(sold.lines) - by_item(sold.shipped)
    came_back = sum((line.units(line.returned) for line in lines), Units())
    return came_back + never_left - by_item(sold.returned)


def _request(line: Match, units: Units) -> params.NewReturn:
    """Builds the request for a return of `units`.

    A kit (bundle) is listed by its parts, because the store may have shipped or taken back only some parts.
    """
    rows: list[params.ReturnLine] = [{"item_number": item, "quantity": units[item]} for item in sorted(units)]
    if line.id:
        for row in rows:
            row["line"] = line.id
    return {"lines": rows}
