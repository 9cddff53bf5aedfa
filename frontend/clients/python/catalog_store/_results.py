"""Result types and conversions that the library adds to the store's JSON responses."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Generic, TypeVar

from ._document import NOT_FETCHED
from ._errors import OutcomeUnknown, Refused, StoreError
from .types import Item, Order

Entry = TypeVar("Entry")


@dataclass(frozen=True)
class Changes:
    """One page of the feed of changed items. Save the cursor `next` together with the data that you have copied."""

    items: list[Item]
    withdrawn: list[int]
    next: str


@dataclass(frozen=True)
class Page(Generic[Entry]):
    """One page of a list.

    To get the next page, pass `next` as `after` with the same filters. On the last page, `next` is None.
    """

    data: list[Entry]
    next: str | None


def item_of(members: Mapping[str, Any]) -> Item:
    # The store omits `tracked` and `on_sale` when they are true, and callers would mistake None for false.
    item = {"tracked": True, "on_sale": True, **members}
    return Item({**item, "in_stock": not item["tracked"] or item["quantity"] > 0})


def no_such_item(item: int | str) -> Refused:
    detail = f"there is no item {item!r}: check its number or SKU"
    return Refused.of({"type": "/problems/no-such-item", "title": "No such item", "status": 404, "detail": detail})


def sellable_units(item: Mapping[str, Any], *, unlimited: int) -> int:
    """Returns how many units a new customer could buy, or `unlimited` if the item never runs out.

    `item` is an `Item` or a `Stock`. Raises `ValueError` if the field `sellable` was not fetched.
    """
    if "sellable" not in item:
        raise ValueError(NOT_FETCHED)
    return unlimited if item["sellable"] is None else int(item["sellable"])


def changes_of(page: Mapping[str, Any]) -> Changes:
    items = [item_of(item) for item in page["items"] if not item.get("withdrawn")]
    return Changes(items, [item["item_number"] for item in page["items"] if item.get("withdrawn")], page["next"])


def placed(members: Mapping[str, Any]) -> Order:
    """Returns the order, or raises `Cancelled` if the order was cancelled.

    A retried order request gets status 201 even after a cancellation, which a caller would mistake for a sale.
    """
    order = Order(members)
    if order.state == "cancelled":
        detail = "the order was placed and then cancelled: to order again, use a new key"
        problem = {"type": "/problems/cancelled", "title": "Cancelled", "status": 409, "detail": detail}
        raise Refused.of({**problem, "order": order.id})
    return order


def batch_outcome(entry: Mapping[str, Any]) -> Order | StoreError:
    if entry["status"] == 429 or (entry["status"] >= 500 and entry["problem"]["type"] != "/problems/store-closed"):
        return OutcomeUnknown(entry["problem"]["detail"], entry["idempotency_key"])
    try:
        return placed(entry["order"]) if entry["status"] < 300 else Refused.of(entry["problem"])
    except Refused as cancelled:
        return cancelled
