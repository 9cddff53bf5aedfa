"""Holds units for an order, and brings the store up to date with it.

A hold is bought only after Oscar has committed its order. The same transaction marks the attempt as pending, so no
crash or outage leaves an order in only one of the two systems for good.
"""

import hashlib
import json
import logging
import uuid
from collections import Counter
from collections.abc import Iterable
from decimal import Decimal
from functools import partial
from typing import Any, NamedTuple

from django.db import transaction
from oscar.core.loading import get_model

from catalog_store import (
    Cancelled,
    NoSuchHold,
    NoSuchOrder,
    NotOnShelf,
    NotPermitted,
    Refused,
    StoreError,
    Unavailable,
    params,
    types,
)

from . import amounts, feed, matching, questions, refunds, returns
from .conf import setting, store
from .models import Attempt

log = logging.getLogger(__name__)


class Line(NamedTuple):
    """A basket line. `price` is the total for all its units, after discounts and without tax."""

    sku: str
    quantity: int
    price: Decimal


def units_of(lines: Iterable[Line]) -> Counter[str]:
    """Sums the quantities per SKU. One SKU can appear in several lines with different options."""
    units: Counter[str] = Counter()
    for line in lines:
        units[line.sku] += line.quantity
    return units


def ordered_lines(order: Any, attempt: Attempt) -> list[Line]:
    lines = [Line(line.partner_sku, line.quantity, line.line_price_excl_tax) for line in order.lines.order_by("pk")]
    return [line for line in lines if line.sku in attempt.units]


def _customer(user: Any) -> str | None:
    return f"oscar-{user.pk}" if user and user.is_authenticated else None


def hold(order_number: object, lines: list[Line], currency: str, user: Any) -> Attempt:
    """Holds the lines in the store under a new payment attempt, and abandons the order's earlier attempts."""
    abandon(order_number)
    # A closed store refuses the hold by itself. This check is for one that was reopened without Oscar's lost orders.
    if feed.is_restored() and not store().shop.get().closed:
        raise StoreError("the store was restored, and may offer sold units until you run manage.py sync_store")
    return _begin(str(order_number), lines, currency, user)


def _begin(order_number: str, lines: list[Line], currency: str, user: Any, replaces: str | None = None) -> Attempt:
    attempt: Attempt = Attempt.objects.create(order_number=order_number)
    options: params.HoldOptions = {
        "reference": order_number,
        "customer": _customer(user),
        "seconds": setting("HOLD_SECONDS"),
        "replaces": replaces,
    }
    attempt.units = dict(units_of(lines))
    amounts.submit(partial(store().holds.create, key=str(attempt.key), **options), lines, attempt.units, currency)
    Attempt.objects.filter(key=attempt.key).update(units=attempt.units)
    return attempt


def reprice(attempt: Attempt, lines: list[Line], currency: str, user: Any) -> Attempt:
    """Replaces a hold with a new hold at the current prices, without freeing the units in between."""
    try:
        new = _begin(attempt.order_number, lines, currency, user, replaces=str(attempt.key))
    except (Refused, Unavailable) as error:
        log.error("order %s keeps the amounts of its hold, which differ from Oscar's: %s", attempt.order_number, error)
        return attempt
    Attempt.objects.filter(key=attempt.key, is_placed=False).delete()
    return new


def abandon(order_number: object) -> None:
    """Cancels the holds of this order number's payment attempts that have not become an order."""
    unplaced = Attempt.objects.filter(order_number=str(order_number), is_placed=False)
    for key in list(unplaced.values_list("key", flat=True)):
        # If a concurrent request is placing the order, either that request's update or this delete wins the row.
        if unplaced.filter(key=key).delete()[0]:
            try:
                # Cancel rather than release: a cancellation also blocks a hold request that is still in flight.
                store().orders.cancel(str(key), unless_bought=True)
            except StoreError as error:
                log.warning("order %s: the hold %s is left to end by itself: %s", order_number, key, error)


def mark_placed(attempt: Attempt) -> bool:
    """Marks a payment attempt as placed, or returns False if the attempt has been abandoned.

    Call this function inside the transaction that saves the order.
    """
    is_ours = bool(Attempt.objects.filter(key=attempt.key, is_placed=False).update(is_placed=True))
    if is_ours:
        mark_changed(attempt.order_number)
    return is_ours


def mark_changed(order_number: object) -> None:
    """Schedules sending an order's changes to the store.

    Call this function inside the transaction that changes the order.
    """
    if Attempt.objects.filter(order_number=str(order_number), is_placed=True).update(is_pending=True):
        transaction.on_commit(lambda: sync(order_number), robust=True)


def sync(order_number: object, *, lost: bool | None = None) -> str | None:
    """Sends an order's pending changes to the store. Returns the error message, or None on success.

    `lost` lets the changes pass while the store is closed. Only the management commands set it, so that no new order
    takes units before `sync_store` has entered the older, lost ones.
    """
    with transaction.atomic():
        for attempt in Attempt.objects.select_for_update().filter(order_number=str(order_number), is_pending=True):
            order = get_model("order", "Order").objects.filter(number=attempt.order_number).first()
            try:
                if order is None:
                    raise LookupError(f"Oscar's order was deleted: cancel {attempt.key} if needed, and delete its row")
                _send(attempt, order, lost)
            except (StoreError, LookupError) as error:
                log.error("order %s is not up to date in the store; sync_store tries again: %s", order_number, error)
                return str(error)
            attempt.is_pending = False
            attempt.save(update_fields=["is_pending"])
    return None


def shipped_units(order: Any) -> Counter[str]:
    """Returns the units per SKU that Oscar has shipped. A unit with several shipping events counts once."""
    units: Counter[str] = Counter()
    for line in order.lines.all():
        units[line.partner_sku] += matching.passed(line, "SHIPPED_EVENTS")
    return +units


def has_parcels(attempt: Attempt) -> bool:
    """Whether the order has a shipment in the store, ignoring cancelled orders and shipments.

    Oscar is not notified of shipments that staff record directly in the store.
    """
    try:
        sold = store().orders.get(attempt.key, read="linearizable")
    except NoSuchOrder:
        return False
    return sold.state != "cancelled" and any(not parcel.cancelled for parcel in sold.shipments or [])


def _buy(attempt: Attempt, order: Any, lost: bool | None) -> types.Order:
    """Buys the hold, or places the order again if a restore has lost it."""
    try:
        # Oscar has committed the order, so it waits for missing units instead of being cancelled.
        sold = store().holds.settle(attempt.key, lost=lost, keep=True)
    except NoSuchHold:
        return _place_again(attempt, order, lost)
    if sold is None:
        raise LookupError(f"{attempt.key} was cancelled or released in the store: cancel the order in Oscar too")
    return sold


def _place_again(attempt: Attempt, order: Any, lost: bool | None) -> types.Order:
    options: params.OrderOptions = {"reference": attempt.order_number, "customer": _customer(order.user)}

    def place(wanted: list[params.NewLine]) -> types.Order:
        try:
            return store().orders.create(wanted, key=attempt.key, ahead=True, lost=lost, **options)
        except NotPermitted:
            # `ahead` skips a limited sale's waiting list, and needs the right `edit`. Other orders work without it.
            return store().orders.create(wanted, key=attempt.key, lost=lost, **options)

    try:
        # Use the hold's quantities, because a shop that edits orders sends the edits to the store itself.
        return amounts.submit(place, ordered_lines(order, attempt), attempt.units, order.currency)
    except Refused as refusal:
        # The store repeats a refusal for the same idempotency key even after a restock, so the retry needs a new key.
        if refusal.problem.status in (404, 409) and not isinstance(refusal, Cancelled):
            Attempt.objects.filter(key=attempt.key).update(key=uuid.uuid4())
        raise


def _send(attempt: Attempt, order: Any, lost: bool | None) -> None:
    """Sends whatever the store's order lacks compared with Oscar's order. Safe to repeat after any failure."""
    key, units = str(attempt.key), Counter[str](attempt.units)
    shipped, is_cancelled = shipped_units(order) & units, order.status in setting("CANCELLED_STATUSES")
    # A restore may have undone the cancellation of an order that this one replaces.
    for former in attempt.former_keys:
        questions.cancel(attempt, former)
    if is_cancelled and not shipped and not has_parcels(attempt):
        questions.cancel(attempt, key)
        return
    sold = _buy(attempt, order, lost)
    # Idempotency keys are derived from the order's state, so a duplicate of a request in flight takes effect once.
    unsent = sorted(matching.unsent_parcel(order, sold).items()) if sold.to_ship else []
    for start in range(0, len(unsent), amounts.MAX_LINES):
        parcel = matching.Units(dict(unsent[start : start + amounts.MAX_LINES]))
        # A cancelled shipment has consumed its idempotency key, so the new key includes the cancelled shipment's id.
        undone = [one.id for one in sold.shipments or [] if one.cancelled][-1:]
        sold = _ship(key, parcel, f"{key}.shipment.{_digest([sold.shipped, undone])}", lost)
    # For a partly shipped order, send the unshipped rest as a return: a cancellation would take back shipped units too.
    while back := returns.next_return(order, sold):
        # The key includes the request, which can grow while a refusal is remembered. So `if_returned` must keep an
        # earlier request that is still in flight from taking effect too.
        back["if_returned"] = matching.by_item(sold.returned).total()
        state = _digest([sold.to_ship, sold.returned, back])
        sold = _changed(sold, questions.take_back(attempt, f"{key}.return.{state}", back))
    # If the store tracks no shipments and `RETURNED_EVENTS` is empty, the store's returns do not show whether the
    # unshipped rest was already taken back. A fixed idempotency key makes this return happen once.
    if is_cancelled and not sold.fulfilment and not setting("RETURNED_EVENTS"):
        if rest := returns.unshipped_lines(order, sold):
            sold = questions.take_back(attempt, f"{key}.rest", {"lines": rest})
    # Refunds are sent last, so that the stock is correct even if the store refuses a refund.
    while refund := refunds.next_refund(order, sold):
        state = f"{sold.refunded or 0}.{sold.returned_total or 0}"
        sold = _changed(sold, store().orders.refund(key, key=f"{key}.refund.{state}", **refund))


def _changed(before: types.Order, after: types.Order) -> types.Order:
    """Returns `after`, or raises if a return or refund changed nothing, so that the caller cannot loop for ever."""
    if (before.returned, before.refunded) == (after.returned, after.refunded):
        raise StoreError(f"a return or refund has not changed {after.id}: compare it with Oscar's order")
    return after


def _ship(order: str, parcel: matching.Units, key: str, lost: bool | None) -> types.Order:
    try:
        return store().orders.ship(order, lines=_lines(parcel), key=key, lost=lost)
    except NotOnShelf:
        # The store repeats a refusal for the same idempotency key. So derive a new key from the missing (owed or
        # promised) quantities, which change with each restock.
        stocks = [store().stock.get(item, read="linearizable") for item in sorted(parcel)]
        missing = [(stock.owed, stock.promised) for stock in stocks]
        return store().orders.ship(order, lines=_lines(parcel), key=f"{key}.{_digest(missing)}", lost=lost)


def _digest(state: object) -> str:
    return hashlib.sha256(json.dumps(state, sort_keys=True).encode()).hexdigest()[:16]


def _lines(units: matching.Units) -> list[params.ReturnLine]:
    return [{"item_number": item, "quantity": quantity} for item, quantity in sorted(units.items())]
