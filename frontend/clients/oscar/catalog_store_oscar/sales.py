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
from contextlib import suppress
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

from . import amounts, feed, matching, refunds, returns
from .conf import setting, store
from .models import Attempt

log = logging.getLogger(__name__)


class Line(NamedTuple):
    """`price` is that of all units, after discounts and without tax."""

    sku: str
    quantity: int
    price: Decimal


def units_of(lines: Iterable[Line]) -> Counter[str]:
    """A SKU can be in several lines, with different options."""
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
    """Begins a new attempt, in place of any earlier one."""
    abandon(order_number)
    if feed.is_restored():
        raise StoreError("it was restored, and may offer sold units until manage.py sync_store has run")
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
    """Replaces a hold by one with other amounts, without freeing its units in between."""
    try:
        new = _begin(attempt.order_number, lines, currency, user, replaces=str(attempt.key))
    except (Refused, Unavailable) as error:
        log.error("order %s keeps the amounts of its hold, which differ from Oscar's: %s", attempt.order_number, error)
        return attempt
    Attempt.objects.filter(key=attempt.key, is_placed=False).delete()
    return new


def abandon(order_number: object) -> None:
    """Frees the units of attempts that have not become an order."""
    unplaced = Attempt.objects.filter(order_number=str(order_number), is_placed=False)
    for key in list(unplaced.values_list("key", flat=True)):
        # Of this and a request that places the order, only one gets the row.
        if unplaced.filter(key=key).delete()[0]:
            try:
                # Unlike a release, this also refuses a hold that is still on its way.
                store().orders.cancel(str(key), unless_bought=True)
            except StoreError as error:
                log.warning("order %s: the hold %s is left to end by itself: %s", order_number, key, error)


def mark_placed(attempt: Attempt) -> bool:
    """Call it in the transaction that writes the order. False if the attempt was abandoned meanwhile."""
    is_ours = bool(Attempt.objects.filter(key=attempt.key, is_placed=False).update(is_placed=True))
    if is_ours:
        mark_changed(attempt.order_number)
    return is_ours


def mark_changed(order_number: object) -> None:
    """Call it in the transaction that changes the order."""
    if Attempt.objects.filter(order_number=str(order_number), is_placed=True).update(is_pending=True):
        transaction.on_commit(lambda: sync(order_number), robust=True)


def sync(order_number: object) -> str | None:
    """Sends the pending changes of an order. Returns why that has failed, if it has."""
    with transaction.atomic():
        for attempt in Attempt.objects.select_for_update().filter(order_number=str(order_number), is_pending=True):
            order = get_model("order", "Order").objects.filter(number=attempt.order_number).first()
            try:
                if order is None:
                    raise LookupError(f"Oscar's order was deleted: cancel {attempt.key} if needed, and delete its row")
                _send(attempt, order)
            except (StoreError, LookupError) as error:
                log.error("order %s is not up to date in the store; sync_store tries again: %s", order_number, error)
                return str(error)
            attempt.is_pending = False
            attempt.save(update_fields=["is_pending"])
    return None


def shipped_units(order: Any) -> Counter[str]:
    """A line counts once, even if it has passed several of the events."""
    units: Counter[str] = Counter()
    for line in order.lines.all():
        units[line.partner_sku] += matching.passed(line, "SHIPPED_EVENTS")
    return +units


def has_parcels(attempt: Attempt) -> bool:
    """Whether the store has a shipment of an order that stands. Its packers do not tell Oscar."""
    try:
        sold = store().orders.get(attempt.key, read="linearizable")
    except NoSuchOrder:
        return False
    return sold.state != "cancelled" and any(not parcel.cancelled for parcel in sold.shipments or [])


def _buy(attempt: Attempt, order: Any) -> types.Order:
    """Buys the hold, or places the order again if a restore has lost it."""
    try:
        return store().holds.buy(attempt.key)
    except NoSuchHold as absent:
        if absent.released or absent.cancelled:
            raise
    # It may have been placed again already, in a form that a repeated request would not match.
    with suppress(NoSuchOrder):
        sold = store().orders.get(attempt.key, read="linearizable")
        if sold.state == "cancelled":
            raise LookupError(f"{attempt.key} was cancelled in the store: cancel the order in Oscar too")
        return sold
    options: params.OrderOptions = {"reference": attempt.order_number, "customer": _customer(order.user)}

    def place(wanted: list[params.NewLine]) -> types.Order:
        try:
            return store().orders.create(wanted, key=attempt.key, ahead=True, **options)
        except NotPermitted:
            # Going ahead needs the right `edit`, and matters only in a limited sale.
            return store().orders.create(wanted, key=attempt.key, **options)

    try:
        # The quantities are those of the hold: a shop that edits orders sends the edits itself.
        return amounts.submit(place, ordered_lines(order, attempt), attempt.units, order.currency)
    except Refused as refusal:
        # A refused key stays refused, also after a delivery.
        if refusal.problem.status in (404, 409) and not isinstance(refusal, Cancelled):
            Attempt.objects.filter(key=attempt.key).update(key=uuid.uuid4())
        raise


def _send(attempt: Attempt, order: Any) -> None:
    """Compares states, and so can be repeated from any point."""
    key, units = str(attempt.key), Counter[str](attempt.units)
    shipped, is_cancelled = shipped_units(order) & units, order.status in setting("CANCELLED_STATUSES")
    if is_cancelled and not shipped and not has_parcels(attempt):
        store().orders.cancel(key)
        return
    sold = _buy(attempt, order)
    # The same state gives the same key, so a request that is still on its way counts once.
    unsent = sorted(matching.unsent_parcel(order, sold).items()) if sold.to_ship else []
    for start in range(0, len(unsent), amounts.MAX_LINES):
        parcel = matching.Units(dict(unsent[start : start + amounts.MAX_LINES]))
        # A shipment that was cancelled in the store has used its key.
        undone = [one.id for one in sold.shipments or [] if one.cancelled][-1:]
        sold = _ship(key, parcel, f"{key}.shipment.{_digest([sold.shipped, undone])}")
    # A cancellation would put the shipped units back into stock too, so the rest is a return.
    while back := returns.next_return(order, sold):
        state = _digest([sold.to_ship, sold.returned])
        sold = _changed(sold, store().orders.take_back(key, key=f"{key}.return.{state}", **back))
    # Without shipments and without events, the store's returns do not show whether they are the shop's own or the rest.
    if is_cancelled and not sold.fulfilment and not setting("RETURNED_EVENTS"):
        if rest := returns.unshipped_lines(order, sold):
            sold = store().orders.take_back(key, lines=rest, key=f"{key}.rest")
    # Last, so that a store below level 10, which refuses refunds, has the right stock.
    while refund := refunds.next_refund(order, sold):
        state = f"{sold.refunded or 0}.{sold.returned_total or 0}"
        sold = _changed(sold, store().orders.refund(key, key=f"{key}.refund.{state}", **refund))


def _changed(before: types.Order, after: types.Order) -> types.Order:
    """Ends a loop that would otherwise repeat one request for ever."""
    if (before.returned, before.refunded) == (after.returned, after.refunded):
        raise StoreError(f"a return or refund has not changed {after.id}: compare it with Oscar's order")
    return after


def _ship(order: str, parcel: matching.Units, key: str) -> types.Order:
    try:
        return store().orders.ship(order, lines=_lines(parcel), key=key)
    except NotOnShelf:
        # A refused key stays refused, so each delivery of promised or owed units gives a new one.
        stocks = [store().stock.get(item, read="linearizable") for item in sorted(parcel)]
        missing = [(stock.owed, stock.promised) for stock in stocks]
        return store().orders.ship(order, lines=_lines(parcel), key=f"{key}.{_digest(missing)}")


def _digest(state: object) -> str:
    return hashlib.sha256(json.dumps(state, sort_keys=True).encode()).hexdigest()[:16]


def _lines(units: matching.Units) -> list[params.ReturnLine]:
    return [{"item_number": item, "quantity": quantity} for item, quantity in sorted(units.items())]
