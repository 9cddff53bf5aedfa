"""Follows the store's changed items: to keep `num_in_stock` current, and to notice a restore."""

from collections.abc import Iterable

from oscar.core.loading import get_model

from catalog_store import Changes, CursorGone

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


def copy(pages: Iterable[Changes]) -> None:
    records = get_model("partner", "StockRecord").objects
    for page in pages:
        # `quantity` would include units that are needed to cover another location's shortage.
        available = {item.sku: item["sellable"] for item in page.items if item.sku and item.tracked}
        for record in records.filter(partner_sku__in=list(available)):
            # Add `num_allocated`, because Oscar subtracts the units allocated to orders that predate this app. The
            # lookup can miss, because the database may have matched the SKU case-insensitively.
            quantity = available.get(record.partner_sku)
            figure = None if quantity is None else min(quantity + max(record.num_allocated or 0, 0), 2**31 - 1)
            if figure not in (None, record.num_in_stock) and record.can_track_allocations:
                record.num_in_stock = figure
                # Use `save` rather than `update`, because Oscar's stock alerts depend on the `post_save` signal.
                record.save(update_fields=["num_in_stock", "date_updated"])
        FeedPosition.objects.update_or_create(id=1, defaults={"cursor": page.next})
