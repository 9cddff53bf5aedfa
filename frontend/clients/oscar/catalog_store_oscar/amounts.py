"""Oscar's lines and prices as the store takes them."""

from collections.abc import Callable, Iterable, Mapping
from decimal import ROUND_HALF_UP, Decimal
from itertools import accumulate, pairwise
from typing import TYPE_CHECKING, TypeVar

from catalog_store import Refused, UpgradeRequired, params

from .conf import store

if TYPE_CHECKING:
    from .sales import Line

Result = TypeVar("Result")

# The store's limit for one order or shipment.
MAX_LINES = 100


def decimals_of(currency: str) -> int | None:
    """None unless it is the store's currency. Other amounts would be wrong in its sales, so it keeps its own prices."""
    shop = store().shop.get()
    return shop.decimals if shop.currency == currency else None


def minor_units(amounts: Iterable[Decimal], decimals: int) -> list[int]:
    """Rounds the running sum, so that the results add up to the rounded total."""
    sums = accumulate(amounts, initial=Decimal())
    rounded = [int(amount.scaleb(decimals).to_integral_value(ROUND_HALF_UP)) for amount in sums]
    return [after - before for before, after in pairwise(rounded)]


def exact_lines(lines: list["Line"], decimals: int | None) -> list[params.NewLine]:
    """The ids are positions, because the hold is made before Oscar's order and its lines exist."""
    if len(lines) > MAX_LINES:
        lines = list(_merged(lines).values())
    wanted: list[params.NewLine] = [
        {"id": str(position), "sku": line.sku, "quantity": line.quantity} for position, line in enumerate(lines, 1)
    ]
    if decimals is not None:
        for line, total in zip(wanted, minor_units((line.price for line in lines), decimals), strict=True):
            line["total"] = total
    return wanted


def submit(
    send: Callable[[list[params.NewLine]], Result], lines: list["Line"], units: Mapping[str, int], currency: str
) -> Result:
    """Holds or orders `units`, with the totals of `lines`.

    Each SKU gets one rounded unit price instead if the store is below level 10, or the lines have other quantities.
    """
    decimals = decimals_of(currency)
    merged = _merged(lines)
    if {sku: line.quantity for sku, line in merged.items()} == dict(units):
        # Neither refusal uses up the key. The second comes from a front end of an earlier release.
        try:
            return send(exact_lines(lines, decimals))
        except UpgradeRequired:
            pass
        except Refused as refusal:
            if refusal.problem.status not in (400, 422) or "unknown field" not in refusal.problem.detail:
                raise
    wanted: list[params.NewLine] = [{"sku": sku, "quantity": quantity} for sku, quantity in sorted(units.items())]
    for line in wanted:
        if decimals is not None and (paid := merged.get(line["sku"])):
            [line["unit_cost"]] = minor_units([Decimal(paid.price) / paid.quantity], decimals)
    return send(wanted)


def _merged(lines: list["Line"]) -> dict[str, "Line"]:
    merged: dict[str, Line] = {}
    for line in lines:
        if earlier := merged.get(line.sku):
            line = line._replace(quantity=earlier.quantity + line.quantity, price=earlier.price + line.price)
        merged[line.sku] = line
    return merged
