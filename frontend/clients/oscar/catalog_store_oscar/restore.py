"""Finds the Oscar orders whose changes the store lost when it was restored from a backup."""

from collections.abc import Callable
from typing import Any

from oscar.core.loading import get_model

from catalog_store import CancellationUnclear, CountedSince, NoSuchOrder, types

from . import matching, refunds, returns
from .conf import setting, store
from .models import Attempt

PROGRESS_EVERY = 1000


def may_be_new() -> bool:
    """Whether the store may be a new one: it is open, and lacks even the first order that Oscar has sent.

    The stock of a new store usually accounts for the past orders, so sending them would take their units twice.
    """
    first = Attempt.objects.filter(is_placed=True, is_pending=False).order_by("created").first()
    if first is None or store().shop.get().closed:
        return False
    try:
        store().orders.get(first.key, read="linearizable")
    except NoSuchOrder as absent:
        return not absent.cancelled
    return False


def mark_lost(say: Callable[[str], object]) -> None:
    """Marks each order that is outdated in the store for sending again.

    All orders are compared, because even an old order can have lost a recent shipment, return or refund.
    """
    attempts = list(Attempt.objects.filter(is_placed=True))
    for count, attempt in enumerate(attempts, 1):
        _compare(attempt)
        if count % PROGRESS_EVERY == 0:
            say(f"compared {count} of {len(attempts)} orders")


def _compare(attempt: Attempt) -> None:
    """Marks an order if the store lacks it or a change to it.

    The answers about a lost return or cancellation are dropped, because the count that they were about may be lost too.
    Orders and shipments that staff have cancelled in the store do not count as missing.
    """
    row = Attempt.objects.filter(key=attempt.key)
    try:
        for key in attempt.former_keys:
            store().orders.cancel(key)
        sold = store().orders.get(attempt.key)
    except (CancellationUnclear, CountedSince):
        # Sending the order passes the question to the staff, and holds up no other order.
        row.update(is_pending=True, answers={})
        return
    except NoSuchOrder as absent:
        if not absent.cancelled:
            row.update(is_pending=True, answers={})
        return
    order = get_model("order", "Order").objects.filter(number=attempt.order_number).first()
    if order is None or sold.state in ("cancelled", "returned"):
        return
    if _lacks_return(order, sold):
        row.update(is_pending=True, answers={})
    elif _lacks_parcel(order, sold) or refunds.next_refund(order, sold):
        row.update(is_pending=True)


def _lacks_parcel(order: Any, sold: types.Order) -> bool:
    undone = matching.by_item(line for parcel in sold.shipments or [] if parcel.cancelled for line in parcel.lines)
    return bool(sold.to_ship and matching.unsent_parcel(order, sold) - undone)


def _lacks_return(order: Any, sold: types.Order) -> bool:
    if returns.next_return(order, sold):
        return True
    if order.status not in setting("CANCELLED_STATUSES"):
        return False
    return any(line.units(line.quantity - line.shipped) - line.taken_back for line in matching.matches(order, sold))
