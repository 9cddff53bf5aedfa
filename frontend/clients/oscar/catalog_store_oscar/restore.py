"""Finds the Oscar orders whose changes the store lost when it was restored from a backup."""

from collections.abc import Callable

from oscar.core.loading import get_model

from catalog_store import NoSuchOrder

from . import matching, refunds, returns
from .conf import setting, store
from .models import Attempt

PROGRESS_EVERY = 1000


def mark_lost(say: Callable[[str], object]) -> None:
    """Marks each order that is outdated in the store for sending again.

    All orders are compared, because even an old order can have lost a recent shipment, return or refund.
    """
    attempts = list(Attempt.objects.filter(is_placed=True))
    for count, attempt in enumerate(attempts, 1):
        for key in attempt.former_keys:
            store().orders.cancel(key)
        if _is_behind(attempt):
            Attempt.objects.filter(key=attempt.key).update(is_pending=True)
        if count % PROGRESS_EVERY == 0:
            say(f"compared {count} of {len(attempts)} orders")


def _is_behind(attempt: Attempt) -> bool:
    """Whether the store lacks this order or a change to it.

    Orders and shipments that staff have cancelled in the store do not count as missing.
    """
    try:
        sold = store().orders.get(attempt.key)
    except NoSuchOrder as absent:
        return not absent.cancelled
    order = get_model("order", "Order").objects.filter(number=attempt.order_number).first()
    if order is None or sold.state in ("cancelled", "returned"):
        return False
    undone = matching.by_item(line for parcel in sold.shipments or [] if parcel.cancelled for line in parcel.lines)
    if sold.to_ship and matching.unsent_parcel(order, sold) - undone:
        return True
    if returns.next_return(order, sold) or refunds.next_refund(order, sold):
        return True
    if order.status not in setting("CANCELLED_STATUSES"):
        return False
    return any(line.units(line.quantity - line.shipped) - line.taken_back for line in matching.matches(order, sold))
