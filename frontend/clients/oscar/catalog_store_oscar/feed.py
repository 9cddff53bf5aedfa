"""Follows the store's changed items: to keep `num_in_stock` current, and to notice a restore."""

from collections.abc import Iterable

from oscar.core.loading import get_model

from catalog_store import Changes, CursorGone, types

from .conf import store
from .models import FeedPosition


def cursor() -> str | None:
    saved: str | None = FeedPosition.objects.values_list("cursor", flat=True).first()
    return saved


def is_restored() -> bool:
    try:
        if after := cursor():
            next(store().items.changes(after=after, limit=1))
    except CursorGone:
        return True
    return False


def _for_sale(item: types.Item) -> int:
    """`quantity` includes units that another location owes. A store of an earlier release has only that."""
    sellable: int | None = item.get("sellable")
    return item.quantity if sellable is None else sellable


def copy(pages: Iterable[Changes]) -> None:
    records = get_model("partner", "StockRecord").objects
    for page in pages:
        available = {item.sku: _for_sale(item) for item in page.items if item.sku and item.tracked}
        for record in records.filter(partner_sku__in=list(available)):
            # Oscar subtracts what it has allocated to orders from before the app. A database may ignore case.
            quantity = available.get(record.partner_sku)
            figure = None if quantity is None else min(quantity + max(record.num_allocated or 0, 0), 2**31 - 1)
            if figure not in (None, record.num_in_stock) and record.can_track_allocations:
                record.num_in_stock = figure
                # Not `update`: Oscar's alerts listen for the signal.
                record.save(update_fields=["num_in_stock", "date_updated"])
        FeedPosition.objects.update_or_create(id=1, defaults={"cursor": page.next})
