"""Holds the units before the customer pays, and sells them with the order."""

import logging
from contextlib import suppress
from datetime import timedelta
from typing import Any

from django.db import transaction
from django.utils import timezone
from django.utils.translation import gettext as _
from oscar.apps.order.exceptions import UnableToPlaceOrder
from oscar.apps.payment.exceptions import PaymentError, UnableToTakePayment
from oscar.core.loading import get_class, get_model

from catalog_store import (
    CustomerNeeded,
    LimitReached,
    NoSuchHold,
    NotOwner,
    NotPermitted,
    Refused,
    StoreClosed,
    StoreError,
    TokenNeeded,
)

from . import amounts, sales
from .conf import Base, setting, store
from .models import Attempt
from .strategy import SESSION_KEY

log = logging.getLogger(__name__)


def lines_of(basket: Any) -> list[sales.Line]:
    return [
        sales.Line(line.stockrecord.partner_sku, line.quantity, line.line_price_excl_tax_incl_discounts)
        for line in basket.all_lines()
        if line.product.get_product_class().track_stock
    ]


def explain(refusal: Refused, basket: Any) -> str:
    """Returns a message that tells the customer why the store refused the basket."""
    if isinstance(refusal, StoreClosed):
        return str(_("The shop is closed for the moment. Please try again later."))
    skus = {line.sku for line in refusal.problem.lines or []} or {refusal.problem.sku}
    if refusal.problem.kit is not None:
        # The error names a part of a kit (bundle). Oscar may know only the kit, so look up the kit's SKU.
        with suppress(StoreError):
            skus.add(store("PAGE_TIMEOUT").items.get(refusal.problem.kit).sku)
    titles = [line.product.get_title() for line in basket.all_lines() if line.stockrecord.partner_sku in skus]
    facts = {"titles": ", ".join(titles) or _("A product"), "limit": refusal.problem.limit, "has": refusal.problem.has}
    if isinstance(refusal, LimitReached) and refusal.problem.kit is not None:
        facts["titles"] = _("An item in %(titles)s") % facts
    if isinstance(refusal, LimitReached):
        return str(_("%(titles)s is limited to %(limit)s per customer, and you have %(has)s already.") % facts)
    if isinstance(refusal, CustomerNeeded):
        return str(_("%(titles)s is limited per customer. Please sign in to buy it.") % facts)
    if not titles:
        return str(_("Your basket is no longer available to buy."))
    return str(_("No longer available in this quantity: %s. Please adjust your basket.") % ", ".join(titles))


class PaymentDetailsMixin(Base):
    handle_payment: Any

    def submit(self, user: Any, basket: Any, *args: Any, **kwargs: Any) -> Any:
        pay = self.handle_payment

        def hold_and_pay(order_number: object, total: Any, **payment: Any) -> Any:
            self._hold(order_number, total, user, basket)
            return pay(order_number, total, **payment)

        # Wrap the method on the instance, because payment plugins override `handle_payment` without calling `super`.
        self.handle_payment = hold_and_pay
        return super().submit(user, basket, *args, **kwargs)

    def _hold(self, order_number: object, total: Any, user: Any, basket: Any) -> None:
        if lines := lines_of(basket):
            try:
                self.request.session[SESSION_KEY] = str(sales.hold(order_number, lines, total.currency, user).key)
            except StoreError as error:
                if isinstance(error, Refused) and not isinstance(error, TokenNeeded | NotPermitted | NotOwner):
                    log.info("order %s is refused: %s", order_number, error)
                    raise UnableToTakePayment(explain(error, basket)) from error
                raise PaymentError(f"the store cannot hold the units: {error}") from error

    def restore_frozen_basket(self) -> None:
        """Oscar calls this after every failure of a payment or an order."""
        sales.abandon(self.checkout_session.get_order_number())
        self.request.session.pop(SESSION_KEY, None)
        super().restore_frozen_basket()

    def handle_successful_order(self, order: Any) -> Any:
        self.request.session.pop(SESSION_KEY, None)
        return super().handle_successful_order(order)


class OrderCreatorMixin(Base):
    """Ensures that every placed order has a hold in the store.

    This includes orders that bypass the checkout view, such as orders placed by a payment provider's callback.
    """

    def place_order(
        self, basket: Any, total: Any, shipping_method: Any, shipping_charge: Any, user: Any = None, **kwargs: Any
    ) -> Any:
        number = kwargs.pop("order_number", None)
        number = number or get_class("order.utils", "OrderNumberGenerator")().order_number(basket)
        lines = lines_of(basket)
        try:
            attempt = _paid_attempt(number, lines, total.currency, user) if lines else None
        except StoreClosed as error:
            log.error("order %s cannot be placed yet; place it again when the store has reopened: %s", number, error)
            raise UnableToPlaceOrder(explain(error, basket)) from error
        except StoreError as error:
            log.error("order %s cannot be placed; refund any payment for it: %s", number, error)
            raise UnableToPlaceOrder(_not_placed()) from error
        is_repeated = False
        try:
            with transaction.atomic():
                if is_repeated := bool(attempt and not sales.mark_placed(attempt)):
                    log.error("order %s was submitted again meanwhile; refund any second payment for it", number)
                    raise UnableToPlaceOrder(_not_placed())
                arguments = basket, total, shipping_method, shipping_charge, user
                return super().place_order(*arguments, order_number=number, **kwargs)
        except Exception as error:
            # The transaction includes the receivers of `order_placed`, so their errors also roll the order back.
            if not is_repeated and not get_model("order", "Order").objects.filter(number=number).exists():
                log.error("order %s was rolled back; refund any payment for it: %r", number, error)
            sales.abandon(number)
            raise

    def update_stock_records(self, line: Any) -> None:
        """Does nothing: the store manages the stock, so Oscar must not allocate any."""


def _not_placed() -> str:
    return str(_("Your order could not be placed. If you have paid, please contact customer services."))


def _paid_attempt(order_number: object, lines: list[sales.Line], currency: str, user: Any) -> Attempt:
    """Returns the payment attempt under which the store is to sell an order, and holds its units again if needed."""
    had_hold = any(one.units for one in Attempt.objects.filter(order_number=str(order_number), is_placed=False))
    try:
        return _held(order_number, lines, currency, user) or sales.hold(order_number, lines, currency, user)
    except StoreClosed:
        if not had_hold:
            raise
    # The customer began to pay before the restore, which has lost the hold. `sync_store` enters the order as lost.
    sales.abandon(order_number)
    attempt: Attempt = Attempt.objects.create(order_number=str(order_number), units=dict(sales.units_of(lines)))
    return attempt


def _held(order_number: object, lines: list[sales.Line], currency: str, user: Any) -> Attempt | None:
    """Extends the order's hold and returns its payment attempt, or returns None if no hold has these lines."""
    attempt: Attempt | None = Attempt.objects.filter(order_number=str(order_number), is_placed=False).last()
    if attempt is None or attempt.units != sales.units_of(lines):
        return None
    seconds = setting("HOLD_SECONDS")
    try:
        hold = store().holds.extend(str(attempt.key), seconds=seconds)
        wanted = amounts.exact_lines(lines, amounts.decimals_of(currency))
    except NoSuchHold:
        return None
    except NotOwner:
        # The hold may be live. The order stays pending, and `sync_store` names it until the token is corrected.
        return attempt
    except StoreError:
        # The customer has paid. If the store is unreachable, accept the order as long as the hold cannot have expired.
        if timezone.now() - attempt.created >= timedelta(seconds=seconds):
            raise
        return attempt
    # A payment provider's callback applies Oscar's offers again, so the prices may differ from the hold's prices.
    is_current = all(line.items() <= held.items() for line, held in zip(wanted, hold.basket or [], strict=False))
    return attempt if is_current else sales.reprice(attempt, lines, currency, user)
