"""Joins a marketplace to the store. Call `report` for each notification, and `sync` on a timer."""

from typing import Any, Protocol

from catalog_store import CursorGone, Store, params, types

CHANNEL = "bazaar"
PLENTY = 99  # Offered of an item that never runs out.
Json = dict[str, Any]


class Market(Protocol):
    def order(self, number: str) -> Json: ...
    def orders(self, changed_since: int) -> list[Json]: ...
    def listed_skus(self) -> list[str]: ...
    def set_quantity(self, sku: str, quantity: int) -> None: ...


def report(store: Store, order: Json) -> None:
    lines: list[params.ReportLine] = [
        {"sku": line["sku"], "quantity": line["ordered"], "unit_cost": line["price"],
         "shipped": line["sent"], "returned": line["restocked"]}
        for line in order["lines"]
    ]
    store.channels.report(CHANNEL, order["number"], lines, version=order["updated"], cancelled=order["cancelled"])


def offer(item: types.Item | None) -> int:
    return 0 if item is None else PLENTY if item.sellable is None else item.sellable


def sync(store: Store, market: Market, cursors: Json) -> Json:
    """Pass {} at first, and then what the last call has returned."""
    try:
        # A cursor from before this run's reports, so that no restore that loses one goes unnoticed.
        history = next(store.items.changes(after=cursors.get("history"), limit=1)).next
        since, after = cursors.get("orders", 0), cursors.get("items")
        # The marketplace changes the figures of what it sells, so those are set again in any case.
        doubtful = set() if after else set(market.listed_skus())
        for order in market.orders(changed_since=since):
            report(store, order)
            doubtful.update(line["sku"] for line in order["lines"] if line["sku"])
            since = max(since, order["updated"])
        for unmatched in list(store.orders.list(channel=CHANNEL, unmatched=True)):
            report(store, market.order(str(unmatched.reference)))
        for page in store.items.changes(after=after):
            for item in page.items:
                if item.sku:
                    market.set_quantity(item.sku, offer(item))
            if page.withdrawn:
                doubtful.update(market.listed_skus())
        known = store.items.by_sku(sorted(doubtful), stock=True, attributes=False)
        for sku in doubtful:
            market.set_quantity(sku, offer(known.get(sku)))
        return {"history": history, "orders": since, "items": page.next}
    except CursorGone:  # The store was restored: report every order again, and then publish every item.
        return sync(store, market, {})
