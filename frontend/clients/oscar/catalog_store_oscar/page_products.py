"""Tracks the products that the current request has loaded, so that their stock can be fetched in one call.

This works because a template loads a whole list of products before it renders the first product.
"""

import threading
from collections import deque
from typing import Any

from django.db.models import Q
from oscar.core.loading import get_model

from .conf import Base

# The maximum number of SKUs that one request to the store can look up.
MAX_SKUS = 200


class _Loaded(threading.local):
    def __init__(self) -> None:
        self.ids: deque[object] = deque(maxlen=MAX_SKUS)


_loaded = _Loaded()


def note(instance: Any, **_: Any) -> None:
    _loaded.ids.append(instance.pk)


def forget(**_: Any) -> None:
    _loaded.ids.clear()


class SearchViewMixin(Base):
    """Records the products of a page of search results, which Oscar otherwise loads one by one while rendering."""

    def get_context_data(self, *args: Any, **kwargs: Any) -> Any:
        context = super().get_context_data(*args, **kwargs)
        _loaded.ids.extend([hit.pk for hit in context.get("page_obj") or [] if hit and hit.model_name == "product"])
        return context


def take_skus() -> list[str]:
    """Returns the SKUs of the products that this request has loaded, and of their variants, and clears the list."""
    ids = set(_loaded.ids)
    forget()
    records = get_model("partner", "StockRecord").objects.filter(Q(product__in=ids) | Q(product__parent__in=ids))
    # Drop empty and overlong SKUs, because one invalid SKU would make the store reject the whole request.
    skus = records.values_list("partner_sku", flat=True)[: 5 * MAX_SKUS]
    return [sku for sku in skus if 0 < len(sku.encode()) < 256]
