"""Converts Oscar's basket lines and prices to the format of the store's API."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from decimal import ROUND_HALF_UP, Decimal
from itertools import accumulate, pairwise
from typing import TypeVar

from catalog_store import params

from .conf import store

Result = TypeVar("Result")
# The SKU, the quantity and the price of all units of a basket line, such as a `sales.Line`.
Line = tuple[str, int, Decimal]

# The maximum number of lines that the store accepts in one order or shipment.
MAX_LINES = 100


def decimals_of(currency: str) -> int | None:
    """Returns the number of decimals of `currency`, or None if the store uses another currency.

    Amounts in another currency would falsify the store's sales reports, so callers then send no prices.
    """
    shop = store().shop.get()
    return shop.decimals if shop.currency == currency else None


def minor_units(amounts: Iterable[Decimal], decimals: int) -> list[int]:
    """Converts amounts to minor units, such as cents.

    The running sum is rounded, so that the results add up to the rounded total.
    """
    sums = accumulate(amounts, initial=Decimal())
    rounded = [int(amount.scaleb(decimals).to_integral_value(ROUND_HALF_UP)) for amount in sums]
    return [after - before for before, after in pairwise(rounded)]


def exact_lines(lines: Sequence[Line], decimals: int | None) -> list[params.NewLine]:
    """Converts basket lines to request lines, with exact totals if `decimals` is known.

    Each line's id is its position, because the hold is created before Oscar's order lines exist.
    """
    if len(lines) > MAX_LINES:
        lines = list(_merged(lines).values())
    wanted: list[params.NewLine] = [
        {"id": str(position), "sku": sku, "quantity": quantity} for position, (sku, quantity, _) in enumerate(lines, 1)
    ]
    if decimals is not None:
        for line, total in zip(wanted, minor_units((price for _, _, price in lines), decimals), strict=True):
            line["total"] = total
    return wanted


def submit(
    send: Callable[[list[params.NewLine]], Result], lines: Sequence[Line], units: Mapping[str, int], currency: str
) -> Result:
    """Calls `send` to hold or order `units`, with the line totals of `lines`.

    If the quantities of `lines` differ from `units`, as after an edit of the order, each SKU gets one rounded unit
    price instead.
    """
    decimals = decimals_of(currency)
    merged = _merged(lines)
    if {sku: quantity for sku, quantity, _ in merged.values()} == dict(units):
        return send(exact_lines(lines, decimals))
    wanted: list[params.NewLine] = [{"sku": sku, "quantity": quantity} for sku, quantity in sorted(units.items())]
    for line in wanted:
        if decimals is not None and line["sku"] in merged:
            _, quantity, price = merged[line["sku"]]
            [line["unit_cost"]] = minor_units([Decimal(price) / quantity], decimals)
    return send(wanted)


def _merged(lines: Sequence[Line]) -> dict[str, Line]:
    merged: dict[str, Line] = {}
    for sku, quantity, price in lines:
        _, earlier_quantity, earlier_price = merged.get(sku, (sku, 0, 0))
        merged[sku] = (sku, earlier_quantity + quantity, earlier_price + price)
    return merged
