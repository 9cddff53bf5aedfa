"""Results that are more than the store's document."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Generic, TypeVar

from ._document import NOT_FETCHED
from ._errors import OutcomeUnknown, Refused, StoreError
from .types import Item, Order

Entry = TypeVar("Entry")


@dataclass(frozen=True)
class Changes:
    """A page of the feed of changed items. Save `next` together with what you have copied."""

    items: list[Item]
    withdrawn: list[int]
    next: str


@dataclass(frozen=True)
class Page(Generic[Entry]):
    """A page of a list. For the following one, pass `next` as `after`, with the same filters. None ends the list."""

    data: list[Entry]
    next: str | None


def item_of(members: Mapping[str, Any]) -> Item:
    # The store omits these two when they are true, and None would read as false.
    item = {"tracked": True, "on_sale": True, **members}
    return Item({**item, "in_stock": not item["tracked"] or item["quantity"] > 0})


def sellable_units(item: Mapping[str, Any], *, unlimited: int) -> int:
    """What a new customer could buy, or `unlimited` if the item never runs out. Takes an `Item` or a `Stock`.

    Raises `ValueError` if the figure was not fetched.
    """
    if "sellable" not in item:
        raise ValueError(NOT_FETCHED)
    return unlimited if item["sellable"] is None else int(item["sellable"])


def changes_of(page: Mapping[str, Any]) -> Changes:
    items = [item_of(item) for item in page["items"] if not item.get("withdrawn")]
    return Changes(items, [item["item_number"] for item in page["items"] if item.get("withdrawn")], page["next"])


def placed(members: Mapping[str, Any]) -> Order:
    """A repeated order gets 201 even if it was cancelled since, and a caller would take that for a sale."""
    order = Order(members)
    if order.state == "cancelled":
        detail = "the order was placed and then cancelled: to order again, use a new key"
        problem = {"type": "/problems/cancelled", "title": "Cancelled", "status": 409, "detail": detail}
        raise Refused.of({**problem, "order": order.id})
    return order


def batch_outcome(entry: Mapping[str, Any]) -> Order | StoreError:
    if entry["status"] == 429 or entry["status"] >= 500:
        return OutcomeUnknown(entry["problem"]["detail"], entry["idempotency_key"])
    try:
        return placed(entry["order"]) if entry["status"] < 300 else Refused.of(entry["problem"])
    except Refused as cancelled:
        return cancelled
