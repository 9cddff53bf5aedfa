"""The products that this request has loaded. A template loads a list before it shows the first of them."""

import threading
from collections import deque
from typing import TYPE_CHECKING, Any

from django.db.models import Q
from oscar.core.loading import get_model

if TYPE_CHECKING:
    from typing import Any as Base
else:
    Base = object

# As many as one request to the store takes.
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
    """The catalogue's pages have search results, each of which loads its product only when it is shown."""

    def get_context_data(self, *args: Any, **kwargs: Any) -> Any:
        context = super().get_context_data(*args, **kwargs)
        _loaded.ids.extend([hit.pk for hit in context.get("page_obj") or [] if hit and hit.model_name == "product"])
        return context


def take_skus() -> list[str]:
    """Those of the products and their variants."""
    ids = set(_loaded.ids)
    forget()
    records = get_model("partner", "StockRecord").objects.filter(Q(product__in=ids) | Q(product__parent__in=ids))
    # One that the store refuses would fail the request for all.
    skus = records.values_list("partner_sku", flat=True)[: 5 * MAX_SKUS]
    return [sku for sku in skus if 0 < len(sku.encode()) < 256]
