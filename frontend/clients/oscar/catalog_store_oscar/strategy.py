"""Availability comes from the store. It only advises: the hold at the checkout decides."""

import logging
from collections import Counter
from collections.abc import Iterable
from functools import cached_property
from typing import TYPE_CHECKING, Any

from oscar.core.loading import get_class

from catalog_store import NoSuchHold, StoreError, types

from . import page_products
from .conf import store
from .loading import mixed

if TYPE_CHECKING:
    from typing import Any as Base
else:
    Base = object

log = logging.getLogger(__name__)

SESSION_KEY = "catalog_store_hold"


class SelectorMixin(Base):
    def strategy(self, *args: Any, **kwargs: Any) -> Any:
        # The shop's selector chooses the class, with its prices and taxes.
        strategy = super().strategy(*args, **kwargs)
        strategy.__class__ = mixed(AvailabilityMixin, strategy.__class__)
        return strategy


class AvailabilityMixin(Base):
    """A strategy lasts for one request, and so does what it has read."""

    _has_failed = False

    @cached_property
    def _items(self) -> dict[str, types.Item | None]:
        return {}

    @cached_property
    def _own_units(self) -> dict[str | None, int]:
        """A customer who comes back from a payment page must not be refused because of their own hold."""
        key = getattr(self.request, "session", {}).get(SESSION_KEY)
        try:
            hold = store("PAGE_TIMEOUT").holds.get(key) if key else None
        except NoSuchHold:
            return {}
        except StoreError as error:
            log.warning("cannot read the hold %s: %s", key, error)
            return {}
        if not hold or hold.state != "held":
            return {}
        units = Counter[str | None]()
        for row in hold.lines:
            units[row.sku] += row.quantity
        for line in hold.basket or []:
            if line.parts:
                units[line.sku] += line.quantity
        return units

    def prefetch(self, skus: Iterable[str]) -> None:
        """Reads the SKUs of a page in one request."""
        missing = dict.fromkeys(sku for sku in skus if sku not in self._items)
        try:
            found = {} if self._has_failed else store("PAGE_TIMEOUT").items.by_sku(missing, attributes=False)
        except StoreError as error:
            log.error("products are shown as unavailable: %s", error)
            # A page waits for the timeout once, and not for each product.
            found, self._has_failed = {}, True
        self._items.update({**missing, **found})

    def availability_policy(self, product: Any, stockrecord: Any) -> Any:
        if not stockrecord or not product.get_product_class().track_stock:
            return super().availability_policy(product, stockrecord)
        if stockrecord.partner_sku not in self._items:
            self.prefetch([stockrecord.partner_sku, *page_products.take_skus()])
        item = self._items[stockrecord.partner_sku]
        if item is None:
            return get_class("partner.availability", "Unavailable")()
        if not item.tracked:
            return get_class("partner.availability", "Available")()
        return get_class("partner.availability", "StockRequired")(item.quantity + self._own_units.get(item.sku, 0))
