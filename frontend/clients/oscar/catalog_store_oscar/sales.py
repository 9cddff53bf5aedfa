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
from decimal import ROUND_HALF_UP, Decimal
from typing import Any, NamedTuple

from django.db import transaction
from oscar.core.loading import get_model

from catalog_store import Cancelled, NoSuchHold, NoSuchOrder, NotOnShelf, Refused, StoreError, params, types

from . import feed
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
    lines = [Line(line.partner_sku, line.quantity, line.line_price_excl_tax) for line in order.lines.all()]
    return [line for line in lines if line.sku in attempt.units]


def _customer(user: Any) -> str | None:
    return f"oscar-{user.pk}" if user and user.is_authenticated else None


def _priced(lines: list[Line], currency: str) -> list[params.NewLine]:
    shop, units = store().shop.get(), units_of(lines)
    wanted: list[params.NewLine] = [{"sku": sku, "quantity": quantity} for sku, quantity in units.items()]
    # Amounts in another currency would be wrong in the store's sales, so those keep its own prices.
    if shop.currency == currency and shop.decimals is not None:
        for line in wanted:
            price = sum((one.price for one in lines if one.sku == line["sku"]), Decimal()).scaleb(shop.decimals)
            line["unit_cost"] = int((price / line["quantity"]).to_integral_value(ROUND_HALF_UP))
    return wanted


def hold(order_number: object, lines: list[Line], currency: str, user: Any) -> Attempt:
    """Begins a new attempt, in place of any earlier one."""
    abandon(order_number)
    if feed.is_restored():
        raise StoreError("it was restored, and may offer sold units until manage.py sync_store has run")
    wanted, customer, seconds = _priced(lines, currency), _customer(user), setting("HOLD_SECONDS")
    attempt: Attempt = Attempt.objects.create(order_number=str(order_number))
    store().holds.create(wanted, key=str(attempt.key), reference=str(order_number), customer=customer, seconds=seconds)
    attempt.units = dict(units_of(lines))
    Attempt.objects.filter(key=attempt.key).update(units=attempt.units)
    return attempt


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
    events = get_model("order", "ShippingEventType").objects.filter(code__in=setting("SHIPPED_EVENTS"))
    units: Counter[str] = Counter()
    for line in order.lines.all():
        units[line.partner_sku] += max((line.shipping_event_quantity(event) for event in events), default=0)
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
    prices = {line["sku"]: line for line in _priced(ordered_lines(order, attempt), order.currency)}
    # The quantities are those of the hold: a shop that edits orders sends the edits itself.
    wanted: list[params.NewLine] = [
        {"sku": sku, "quantity": quantity, "unit_cost": prices[sku].get("unit_cost") if sku in prices else None}
        for sku, quantity in sorted(attempt.units.items())
    ]
    options: params.OrderOptions = {"reference": attempt.order_number, "customer": _customer(order.user)}
    try:
        return store().orders.create(wanted, key=attempt.key, ahead=True, **options)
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
    if sold.to_ship:
        sku_of = {line.item_number: line.sku for line in sold.lines}
        known = Counter({str(sku_of[line.item_number]): line.quantity for line in sold.shipped or []})
        if parcel := shipped - known:
            # The same state gives the same key, so a shipment that is still on its way counts once.
            # A shipment that was cancelled in the store has used its key.
            state = _digest(known)
            state += "".join([f".{one.id}" for one in sold.shipments or [] if one.cancelled][-1:])
            sold = _ship(key, parcel, f"{key}.shipment.{state}")
    # A cancellation would put the shipped units back into stock too.
    if is_cancelled and sold.to_ship:
        store().orders.take_back(key, unshipped=True, key=f"{key}.rest.{_digest([sold.to_ship, sold.returned])}")
    elif is_cancelled and not sold.fulfilment and (rest := units - shipped):
        store().orders.take_back(key, lines=_lines(rest), key=f"{key}.rest")


def _ship(order: str, parcel: Counter[str], key: str) -> types.Order:
    try:
        return store().orders.ship(order, lines=_lines(parcel), key=key)
    except NotOnShelf:
        # A refused key stays refused, so each delivery of promised or owed units gives a new one.
        missing = [(stock.owed, stock.promised) for stock in map(store().stock.get, sorted(parcel))]
        return store().orders.ship(order, lines=_lines(parcel), key=f"{key}.{_digest(missing)}")


def _digest(state: object) -> str:
    return hashlib.sha256(json.dumps(state, sort_keys=True).encode()).hexdigest()[:16]


def _lines(units: Counter[str]) -> list[params.ReturnLine]:
    return [{"sku": sku, "quantity": quantity} for sku, quantity in sorted(units.items())]
