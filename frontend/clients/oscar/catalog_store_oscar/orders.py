"""Sends shipments, returns, refunds and cancellations to the store, and takes units again for a reopened order."""

from typing import Any

from django.db import transaction
from oscar.apps.payment.exceptions import PaymentError

from catalog_store import StoreError

from . import sales
from .conf import Base, setting
from .models import Attempt

SHIPPED = "some of this order was shipped: place a new order for the rest"


class CannotReopen(PaymentError):
    """A cancelled order cannot be reopened.

    This is a `PaymentError`, because all of Oscar's dashboard views show that type of error to the staff.
    """


def on_status_change(order: Any, old_status: str, new_status: str, **_: Any) -> None:
    """Marks an order for sending to the store when it is cancelled or reopened.

    This is a signal handler, because payment plugins call `set_status` without going through `EventHandler`.
    """
    if {old_status, new_status} & set(setting("CANCELLED_STATUSES")):
        sales.mark_changed(order.number)


class EventHandlerMixin(Base):
    def handle_shipping_event(self, order: Any, *args: Any, **kwargs: Any) -> Any:
        with transaction.atomic():
            event = super().handle_shipping_event(order, *args, **kwargs)
            sales.mark_changed(order.number)
        return event

    def create_payment_event(self, order: Any, event_type: Any, *args: Any, **kwargs: Any) -> Any:
        with transaction.atomic():
            event = super().create_payment_event(order, event_type, *args, **kwargs)
            if event_type.code in setting("REFUND_EVENTS"):
                sales.mark_changed(order.number)
        return event

    def handle_order_status_change(self, order: Any, new_status: str, *args: Any, **kwargs: Any) -> Any:
        cancelled = setting("CANCELLED_STATUSES")
        old = Attempt.objects.filter(order_number=order.number, is_placed=True).first()
        is_reopened = order.status in cancelled and new_status in set(order.available_statuses()) - set(cancelled)
        new = _hold_again(order, old) if old and is_reopened else None
        try:
            with transaction.atomic():
                if new and not (Attempt.objects.filter(key=old.key).delete()[0] and sales.mark_placed(new)):
                    raise CannotReopen("somebody else is reopening this order: reload the page to see its status")
                return super().handle_order_status_change(order, new_status, *args, **kwargs)
        except Exception:
            sales.abandon(order.number)
            raise

    # The store manages the stock, so Oscar has no allocations to check, consume or cancel.
    def are_stock_allocations_available(self, *args: Any, **kwargs: Any) -> bool:
        return True

    def consume_stock_allocations(self, *args: Any, **kwargs: Any) -> None:
        pass

    def cancel_stock_allocations(self, *args: Any, **kwargs: Any) -> None:
        pass


def _hold_again(order: Any, old: Attempt) -> Attempt:
    """Creates a new hold for a cancelled order that is being reopened.

    The old idempotency key stays cancelled in the store, and the order's units may have been sold since.
    """
    if sales.shipped_units(order):
        raise CannotReopen(SHIPPED)
    if why := sales.sync(order.number):
        raise CannotReopen(f"the store does not have the cancellation yet: {why}")
    try:
        if sales.has_parcels(old):
            raise CannotReopen(SHIPPED)
        new = sales.hold(order.number, sales.ordered_lines(order, old), order.currency, order.user)
    except StoreError as error:
        sales.abandon(order.number)
        raise CannotReopen(f"the store cannot supply this order again: {error}") from error
    Attempt.objects.filter(key=new.key).update(former_keys=[*old.former_keys, str(old.key)])
    return new
