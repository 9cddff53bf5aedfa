"""Reads product availability from the store.

The figures are only advisory: the hold at checkout decides whether the customer gets the units.
"""

import logging
from collections import Counter
from collections.abc import Iterable
from functools import cached_property
from typing import Any

from oscar.core.loading import get_class

from catalog_store import NoSuchHold, StoreError, types

from . import page_products
from .conf import Base, store
from .loading import mixed

log = logging.getLogger(__name__)

SESSION_KEY = "catalog_store_hold"


class SelectorMixin(Base):
    def strategy(self, *args: Any, **kwargs: Any) -> Any:
        # Keep the strategy class that the shop chose, with its prices and taxes, and add only availability to it.
        strategy = super().strategy(*args, **kwargs)
        strategy.__class__ = mixed(AvailabilityMixin, strategy.__class__)
        return strategy


class AvailabilityMixin(Base):
    """Reads availability from the store, and caches the results for the strategy's lifetime, which is one request."""

    _has_failed = False

    @cached_property
    def _items(self) -> dict[str, types.Item | None]:
        return {}

    @cached_property
    def _own_units(self) -> dict[str | None, int]:
        """The units per SKU that this session holds.

        They count as available, so that a customer who returns from a payment page is not blocked by their own hold.
        """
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
        """Fetches and caches the items with these SKUs in one call to the store."""
        missing = dict.fromkeys(sku for sku in skus if sku not in self._items)
        try:
            found = {} if self._has_failed else store("PAGE_TIMEOUT").items.by_sku(missing, attributes=False)
        except StoreError as error:
            log.error("products are shown as unavailable: %s", error)
            # Remember the failure, so that a page waits for the timeout once rather than once per product.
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
