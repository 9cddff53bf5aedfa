"""Finds the refunds (money paid back without a return) that Oscar has recorded and the store has not."""

import logging
from collections import Counter
from decimal import Decimal
from typing import Any

from catalog_store import params, types

from .amounts import minor_units
from .conf import setting, store
from .matching import matches

log = logging.getLogger(__name__)


def next_refund(order: Any, sold: types.Order) -> params.NewRefund | None:
    lines = {line.id: line for line in sold.basket or []}
    recorded = Counter[str | None]({line.id: line.refunded or 0 for line in lines.values()})
    recorded[None] = (sold.refunded or 0) - recorded.total()
    missing = _refunded(order, sold) - recorded
    for line_id, amount in missing.items():
        amount = min(amount, _left(sold), _left(lines[line_id] if line_id else sold))
        if amount > 0:
            return {"amount": amount, "line": line_id} if line_id else {"amount": amount}
    if missing:
        message = "order %s: %d minor units of its refunds are not recorded, because they exceed what was paid"
        log.warning(message, order.number, missing.total())
    return None


def _left(paid: types.Order | types.BasketLine) -> int:
    return paid.total - (paid.returned_total or 0) - (paid.refunded or 0)


def _refunded(order: Any, sold: types.Order) -> Counter[str | None]:
    """Oscar's refunds in minor units, by the id of the store's line. None stands for the whole order."""
    refunded = Counter[str | None]()
    events = list(order.payment_events.filter(event_type__code__in=setting("REFUND_EVENTS")).order_by("pk"))
    if not events:
        return refunded
    shop = store().shop.get()
    decimals = shop.decimals if shop.currency == order.currency else (shop.former_currencies or {}).get(order.currency)
    if decimals is None or sold.currency != order.currency:
        log.warning("order %s: its refunds are not recorded, because the store has another currency", order.number)
        return refunded
    found = matches(order, sold)
    skus = {match.sku for match in found}
    ids = {match.oscar_line: match.id for match in found}
    for event in events:
        shares = {line.pk: share for line, share in _shares(order, event).items() if line.partner_sku in skus}
        names_lines = event.line_quantities.exists()
        for pk, amount in zip(shares, minor_units(shares.values(), decimals), strict=True):
            refunded[ids.get(pk) if names_lines else None] += amount
    return refunded


def _shares(order: Any, event: Any) -> dict[Any, Decimal]:
    """Splits a refund among the order lines that it covers.

    Tax and shipping are excluded, as they were from the sale that the store recorded.
    """
    fractions = {row.line: Decimal(row.quantity) / row.line.quantity for row in event.line_quantities.order_by("pk")}
    paid = sum(line.line_price_incl_tax * fraction for line, fraction in fractions.items())
    if not fractions:
        fractions = dict.fromkeys(order.lines.order_by("pk"), Decimal(1))
        paid = order.total_incl_tax
    if not paid:
        log.warning("order %s: a refund of %s is not recorded, because its lines were free", order.number, event.amount)
        return {}
    # Some payment plugins write a refund as a negative amount.
    return {line: abs(event.amount) * line.line_price_excl_tax * part / paid for line, part in fractions.items()}
