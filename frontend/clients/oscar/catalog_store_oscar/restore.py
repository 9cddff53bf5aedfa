"""Finds what a restored store has lost of Oscar's orders."""

from collections import Counter
from collections.abc import Callable

from oscar.core.loading import get_model

from catalog_store import NoSuchOrder

from . import sales
from .conf import setting, store
from .models import Attempt

PROGRESS_EVERY = 1000


def mark_lost(say: Callable[[str], object]) -> None:
    """An old order can have a lost shipment, so all are compared."""
    attempts = list(Attempt.objects.filter(is_placed=True))
    for count, attempt in enumerate(attempts, 1):
        for key in attempt.former_keys:
            store().orders.cancel(key)
        if _is_behind(attempt):
            Attempt.objects.filter(key=attempt.key).update(is_pending=True)
        if count % PROGRESS_EVERY == 0:
            say(f"compared {count} of {len(attempts)} orders")


def _is_behind(attempt: Attempt) -> bool:
    """What staff have cancelled in the store is not lost."""
    try:
        sold = store().orders.get(attempt.key)
    except NoSuchOrder as absent:
        return not absent.cancelled
    order = get_model("order", "Order").objects.filter(number=attempt.order_number).first()
    if order is None or sold.state in ("cancelled", "returned"):
        return False
    units = Counter[str](attempt.units)
    shipped = (sales.shipped_units(order) & units).total()
    undone = sum(line.quantity for parcel in sold.shipments or [] if parcel.cancelled for line in parcel.lines)
    if sold.to_ship and shipped > undone + sum(line.quantity for line in sold.shipped or []):
        return True
    returned = sum(line.quantity for line in sold.returned or [])
    return order.status in setting("CANCELLED_STATUSES") and returned < units.total() - shipped
