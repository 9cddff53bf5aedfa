"""The methods for the `/v1` routes, grouped by resource.

An `item` argument is an item number, or a SKU with or without `sku:`. An `id` argument is the id of an order or hold,
or the idempotency key that created it.

The store refuses a request that could mean two things, and each method says which argument answers that. A refusal is
remembered under its key, so send the answer with a new `key`. If your program cannot know the answer, ask a person.

After a restore, the store is closed: a new order, hold, purchase of a hold or shipment raises `StoreClosed`, and its
key stays unused. `lost=True` lets such a write pass. Pass it only to enter again what the restore has lost.
"""

from collections.abc import AsyncGenerator, Callable, Iterable, Sequence
from contextlib import aclosing, suppress
from typing import Any, Literal

from typing_extensions import TypedDict, Unpack

from .. import params, types
from .._errors import Refused, StoreError
from .._refusals import AlreadyBought, Cancelled, NoSuchHold, NoSuchOrder
from .._results import Changes, Page, batch_outcome, changes_of, item_of, no_such_item, placed
from .._wire import (
    MAX_REPORT_PAGE,
    Key,
    channel_order_path,
    checked,
    checked_key,
    item_path,
    matches_nothing,
    members,
    query_string,
    segment,
    sku_groups,
)
from .transport import Transport

# The refusals with which the store says that a hold has ended, and that this customer cannot have its units now.
UNITS_GONE = "cannot-fill customer-needed limit-reached no-such-item not-open not-served out-of-stock".split()
# Front ends cache only small pages of items, so a list of items asks for this many before it asks for large ones.
CACHED_PAGES = 10


class Recency(TypedDict, total=False):
    read: Literal["linearizable"] | None
    min_revision: int | None


class Shelves(TypedDict, total=False):
    locations: Sequence[str]


class Resource:
    def __init__(self, transport: Transport) -> None:
        self._http = transport

    async def _item_path(self, item: int | str) -> str:
        return item_path(await self._http.without_prefix(item))


class Items(Resource):
    async def get(self, item: int | str, *, stock: bool | None = None, **recency: Unpack[Recency]) -> types.Item:
        """Returns an item, even if it is not on sale.

        `stock=True` adds the same figures as in a list. For an item that is not on sale, it needs the right `read`.
        """
        item = await self._http.without_prefix(item)
        path = item_path(item)
        if not stock:
            return item_of(await self._http.read(path, recency))
        # Only lists have an item together with its stock.
        filters: Any = {**recency, "stock": True, "sku" if isinstance(item, str) else "numbers": [item]}
        found = (await self.page(**filters)).data
        if not found:
            # Raises `NoSuchItem`, also for a token that may not list the items that are off sale.
            await self._http.read(path, recency)
            found = (await self.page(**filters, on_sale="any")).data
        if not found:
            raise no_such_item(item)
        return found[0]

    async def by_sku(self, skus: Iterable[str], **filters: Unpack[params.ItemFilter]) -> dict[str, types.Item]:
        """Looks up items by SKU, with one request per 200 SKUs.

        The result omits unknown SKUs and, by default, items that are not on sale.
        """
        found = {}
        for group in sku_groups(skus):
            async for page in self._http.pages("/items", {**filters, "sku": group}):
                found.update({item["sku"]: item_of(item) for item in page["items"]})
        return found

    async def page(self, **filters: Unpack[params.ItemFilter]) -> Page[types.Item]:
        return await self._http.page("/items", "items", filters, item_of)

    async def list(self, **filters: Unpack[params.ItemFilter]) -> AsyncGenerator[types.Item, None]:
        async for page in self._http.pages("/items", filters, grow_after=CACHED_PAGES):
            for item in page["items"]:
                yield item_of(item)

    async def summary(self, **filters: Unpack[params.SummaryFilter]) -> types.ItemSummary:
        """Counts the items that match the filters, in total and per topic (category)."""
        if matches_nothing(filters):
            return types.ItemSummary({**await self._http.read("/items:summary", {}), "total": 0, "topics": []})
        return types.ItemSummary(await self._http.read("/items:summary", filters))

    async def create(self, *, key: Key | None = None, **item: Unpack[params.NewItem]) -> types.Item:
        """Adds an item.

        Raises `WithdrawnCommitted` if a withdrawn item with this SKU has units to ship: leave those out of the
        quantity, and pass `without_withdrawn=True`.
        """
        return item_of(await self._http.write("POST", "/items", members(item), key))

    async def update(
        self, item: int | str, *, key: Key | None = None, **change: Unpack[params.ItemChange]
    ) -> types.Item:
        """Changes the given fields of an item. None removes a field.

        - `DeliveryUnclear`: pass `arrived`, which says whether `add_quantity` brings the promised units.
        - `LocationNeeded`: pass the `location` from which `add_quantity` removes units.
        - `CountNeeded`: turn tracking on with `stock.count(..., tracked=True)` instead.
        - `PriceNeeded`: the item has never had a price, so pass `cost` with `on_sale`. 0 is a price.
        """
        return item_of(await self._http.write("PATCH", await self._item_path(item), checked(change), key))

    async def withdraw(self, item: int | str, *, key: Key | None = None, end_holds: bool | None = None) -> None:
        path = await self._item_path(item) + query_string({"end_holds": end_holds})
        await self._http.write("DELETE", path, None, key)

    async def batch(
        self, items: Sequence[params.ImportRow], *, key: Key | None = None, **options: Unpack[params.ImportOptions]
    ) -> types.Imported:
        """Adds or updates up to 1,000 items, all or none. Answer the refusals of `create` and `update` in the row."""
        return types.Imported(await self._http.write("POST", "/items:batch", members(options, items=items), key))

    async def changes(self, *, after: str | None = None, limit: int | None = None) -> AsyncGenerator[Changes, None]:
        """Yields pages of the items that changed since the cursor `after`, or of all items without a cursor.

        A copy that has applied the last page equals the store.
        """
        async for page in self._http.pages("/items:changes", {"after": after, "limit": limit}):
            yield changes_of(page)

    async def watch(self, *, after: int | None = None) -> AsyncGenerator[types.WatchChange, None]:
        """Streams item changes live and indefinitely, one revision at a time.

        Raises `Compacted` if the store no longer has the next revision, so no change is skipped silently.
        """
        async with aclosing(self._http.events("/watch", {"after": after}, "change")) as events:
            async for event in events:
                yield types.WatchChange(event)

    async def waiting_list(self, item: int | str) -> types.WaitingList:
        return types.WaitingList(await self._http.read(f"{await self._item_path(item)}/waiting-list", {}))

    async def open(self, item: int | str) -> types.WaitingList:
        """Opens the item's limited sale now, so that its waiting list starts being served."""
        return types.WaitingList(await self._http.write("POST", f"{await self._item_path(item)}/open"))


class Stock(Resource):
    async def get(self, item: int | str, **recency: Unpack[Recency]) -> types.Stock:
        return types.Stock(await self._http.read(f"{await self._item_path(item)}/stock", recency))

    async def count(
        self, item: int | str, *, key: Key | None = None, **count: Unpack[params.StockCount]
    ) -> types.Stock:
        """Sets an item's stock to a counted figure.

        - `ConditionNeeded`: pass the figure that the store had when the count began, as `if_on_shelf` for `on_shelf`
          or `if_on_hand` for `on_hand`. `overwrite=True` instead undoes whatever was sold or delivered meanwhile.
        - `CountUnclear`: pass `on_shelf` if the figure includes sold, unshipped units, else `without_committed=True`.
        - `WithdrawnCommitted`: leave out the withdrawn item's sold units, and pass `without_withdrawn=True`.
        """
        path = f"{await self._item_path(item)}/stock"
        return types.Stock(await self._http.write("PUT", path, members(count), key))

    async def batch(
        self, counts: Sequence[params.StockRow], *, key: Key | None = None, **options: Unpack[params.StockOptions]
    ) -> types.Counted:
        """Sets the stock of several items, or adds delivered units for rows with `add_quantity`.

        Either all rows are applied or none. A count's row says what `count` does, and a delivery's row may need
        `arrived`. The option `overwrite=True` applies to all counts without a condition.
        """
        return types.Counted(await self._http.write("POST", "/stock:batch", members(options, counts=counts), key))

    async def transfer(
        self, lines: Sequence[params.ReturnLine], *, key: Key | None = None, **options: Unpack[params.TransferOptions]
    ) -> types.Transfer:
        return types.Transfer(await self._http.write("POST", "/transfers", members(options, lines=lines), key))

    async def report(
        self, *, progress: Callable[[int], object] | None = None, **filters: Unpack[params.StockFilter]
    ) -> types.StockReport:
        """Returns the units on each shelf at the end of `day`, with the rows of all pages.

        `progress` is called after each page, with the percentage of the later changes that the store has read.
        """
        rows = []
        async for page in self._http.pages("/stock", filters, grow_after=1, most=MAX_REPORT_PAGE):
            rows += page["rows"]
            if progress:
                progress(page["percent"])
        return types.StockReport({**page, "rows": rows})


class Orders(Resource):
    async def create(
        self,
        lines: Sequence[params.NewLine],
        *,
        key: Key,
        ahead: bool | None = None,
        lost: bool | None = None,
        **options: Unpack[params.OrderOptions],
    ) -> types.Order:
        """Places an order for all lines or none, at most once per idempotency `key`.

        Raises `Cancelled` if the order with this key was cancelled. With `shipped`, raises `LocationUnclear` if the
        units could have left several shelves: pass `locations`.
        """
        path = "/orders" + query_string({"ahead": ahead, "lost": lost})
        return placed(await self._http.write("POST", path, members(options, lines=lines), checked_key(key)))

    async def batch(
        self, orders: Sequence[params.OrderBatchEntry], *, key: Key, lost: bool | None = None
    ) -> Sequence[types.Order | StoreError]:
        """Places several independent orders.

        For each order, the result has the order or the error that `create` would have produced.
        """
        path = "/orders:batch" + query_string({"lost": lost})
        response = await self._http.write("POST", path, checked({"orders": orders}), checked_key(key))
        return [batch_outcome(entry) for entry in response["orders"]]

    async def get(self, id: Key, **recency: Unpack[Recency]) -> types.Order:
        return types.Order(await self._http.read(f"/orders/{segment(id)}", recency))

    async def page(self, **filters: Unpack[params.OrderFilter]) -> Page[types.Order]:
        return await self._http.page("/orders", "orders", filters, types.Order)

    async def list(self, **filters: Unpack[params.OrderFilter]) -> AsyncGenerator[types.Order, None]:
        async for page in self._http.pages("/orders", filters, grow_after=1):
            for order in page["orders"]:
                yield types.Order(order)

    async def cancel(self, id: Key, **options: Unpack[params.Cancellation]) -> types.CancelResult:
        """Cancels an order, and takes all its units back.

        If the order or hold with this key has not reached the store yet, the store will refuse it on arrival.

        Raises `CancellationUnclear` if units were shipped, and `CountedSince` if a count may have included them. Pass
        `restock_shipped`: True only if they are back on the shelf, and no count has included them.
        """
        path = f"/orders/{segment(id)}/cancel"
        return types.CancelResult(await self._http.write("POST", path, members(options), id=id))

    async def take_back(self, id: Key, *, key: Key, **options: Unpack[params.NewReturn]) -> types.Order:
        """Records a return of `lines`, or by default of all units that have not been returned yet.

        - `ReturnUnclear`: pass `unshipped`, which is False for units that came back from the customer.
        - `PriceUnclear`: the units had different prices, so give each row its `line`.
        - `LossUnclear`: pass `missing`, which is True for units that were not found, and False for damaged ones.
        - `CountedSince`: pass `restock`, which is True only if the count did not include the units. Until you are
          asked, leave it out for goods that can be sold again.
        """
        path = f"/orders/{segment(id)}/returns"
        return types.Order(await self._http.write("POST", path, members(options), checked_key(key)))

    async def refund(self, id: Key, *, key: Key, **options: Unpack[params.NewRefund]) -> types.Order:
        """Records an `amount` that was paid back without goods, for one `line` or the whole order."""
        path = f"/orders/{segment(id)}/refunds"
        return types.Order(await self._http.write("POST", path, members(options), checked_key(key)))

    async def ship(
        self, id: Key, *, key: Key | None = None, lost: bool | None = None, **options: Unpack[params.NewShipment]
    ) -> types.Order:
        """Records a shipment of `lines`, or by default of all units that have not been shipped yet."""
        path = f"/orders/{segment(id)}/shipments" + query_string({"lost": lost})
        return types.Order(await self._http.write("POST", path, members(options), key))

    async def shipments(self, id: Key, **recency: Unpack[Recency]) -> Sequence[types.Shipment]:
        """Returns the order's shipments, oldest first, including cancelled shipments."""
        found = await self._http.read(f"/orders/{segment(id)}/shipments", recency)
        return [types.Shipment(shipment) for shipment in found["shipments"]]

    async def update_shipment(
        self, id: Key, shipment: int, *, reference: str | None, reason: str | None = None, key: Key | None = None
    ) -> types.Order:
        """Changes a shipment's reference (tracking number). None removes the reference."""
        path = f"/orders/{segment(id)}/shipments/{shipment:d}"
        return types.Order(await self._http.write("PATCH", path, {"reference": reference, "reason": reason}, key))

    async def cancel_shipment(
        self, id: Key, shipment: int, *, restock: bool | None = None, reason: str | None = None, key: Key | None = None
    ) -> types.Order:
        """Cancels a shipment. The shipment's units count as on the shelf and unshipped again.

        Raises `CountedSince` if a count may have included them. Pass `restock`: True only if it did not.
        """
        path = f"/orders/{segment(id)}/shipments/{shipment:d}/cancel"
        return types.Order(await self._http.write("POST", path, members({"reason": reason, "restock": restock}), key))

    async def reallocate(
        self, id: Key, *, key: Key | None = None, **options: Unpack[params.NewReallocation]
    ) -> types.Order:
        """Reassigns `lines`, or by default all unshipped units, so that they ship from the location `to`.

        With `restock=False`, raises `LossUnclear` if the old units could be missing or damaged: pass `missing`.
        """
        path = f"/orders/{segment(id)}/reallocations"
        return types.Order(await self._http.write("POST", path, members(options), key))

    async def erase(self, id: Key) -> None:
        """Removes `customer` and `note` from one order or hold. Safe to repeat."""
        await self._http.write("POST", f"/orders/{segment(id)}/erase", id=id)


class Channels(Resource):
    async def report(
        self,
        channel: str,
        number: str | int,
        lines: Sequence[params.ReportLine],
        **options: Unpack[params.ReportOptions],
    ) -> types.Order:
        """Reports the current state of an order from a sales channel, and returns the order's newest version.

        Reports are safe to repeat, and may arrive out of order.
        """
        path, body = channel_order_path(channel, number), members(options, lines=lines)
        return types.Order(await self._http.write("PUT", path, body, id=f"{channel}/{number}"))

    async def get(self, channel: str, number: str | int, **recency: Unpack[Recency]) -> types.Order:
        return types.Order(await self._http.read(channel_order_path(channel, number), recency))


class Holds(Resource):
    async def create(
        self,
        lines: Sequence[params.NewLine],
        *,
        key: Key,
        lost: bool | None = None,
        **options: Unpack[params.HoldOptions],
    ) -> types.Hold:
        """Reserves all lines or none, at most once per idempotency `key`.

        A repeated call returns the existing hold with its current `state`.
        """
        path = "/holds" + query_string({"lost": lost})
        return types.Hold(await self._http.write("POST", path, members(options, lines=lines), checked_key(key)))

    async def buy(
        self,
        id: Key,
        *,
        ahead: bool | None = None,
        lost: bool | None = None,
        shipped: bool | None = None,
        **shelves: Unpack[Shelves],
    ) -> types.Order:
        """Turns a hold into an order. Safe to repeat, and raises `Cancelled` if the order has since been cancelled.

        With `shipped`, raises `LocationUnclear` if the units could have left several shelves: pass `locations`.
        """
        path = f"/holds/{segment(id)}/order" + query_string({"ahead": ahead, "lost": lost})
        body = members(shelves, shipped=shipped or None)
        return placed(await self._http.write("POST", path, body or None, id=id))

    async def settle(self, id: Key, *, lost: bool | None = None, keep: bool | None = None) -> types.Order | None:
        """Turns a paid hold into its order, or returns None if the id is cancelled for good. Safe to repeat.

        If the hold was released, or has ended and its units are gone, this call cancels it, so that no delayed request
        can buy it. With `keep` or `lost`, missing units raise their refusal instead, and the hold can be bought later.

        An error settles nothing: neither ship nor refund, and call again. That includes `NoSuchHold`, because an
        unknown hold may have been bought before a restore, and `NotOnSale`, because the sale may only be paused.
        """
        try:
            return await self.buy(id, lost=lost)
        except Refused as refusal:
            if isinstance(refusal, Cancelled) or refusal.cancelled:
                return None
            if isinstance(refusal, NoSuchHold) and not refusal.released:
                with suppress(NoSuchOrder):
                    return await self._standing_order(id)  # It was placed without a hold, under the same key.
            if not (refusal.released or (refusal.code in UNITS_GONE and not keep and not lost)):
                raise
        try:
            await Orders(self._http).cancel(id, unless_bought=True)
        except AlreadyBought:
            return await self._standing_order(id)
        return None

    async def _standing_order(self, id: Key) -> types.Order | None:
        order = await Orders(self._http).get(id, read="linearizable")
        return None if order.state == "cancelled" else order

    async def extend(self, id: Key, *, seconds: int, key: Key | None = None) -> types.Hold:
        return types.Hold(await self._http.write("PATCH", f"/holds/{segment(id)}", {"seconds": seconds}, key))

    async def release(self, id: Key) -> None:
        """Releases a hold, which frees its units. Safe to repeat."""
        try:
            await self._http.write("DELETE", f"/holds/{segment(id)}", id=id)
        except NoSuchHold as error:
            if not (error.released or error.cancelled):
                raise

    async def release_by(self, name: str) -> types.HoldsReleased:
        """Releases all holds and waiting-list entries created with the access token `name`. Safe to repeat."""
        holds = places = 0
        after = None
        while True:
            step = await self._http.write("POST", "/holds:release", {"by": name, "after": after})
            holds += step["holds"]
            places += step["places"]
            after = step["next"]
            if after is None:
                return types.HoldsReleased({**step, "holds": holds, "places": places})

    async def summary(self, **recency: Unpack[Recency]) -> types.HoldSummary:
        """Counts the holds and held units per access token. The token with the most units comes first."""
        return types.HoldSummary(await self._http.read("/holds:summary", recency))

    async def get(self, id: Key, **recency: Unpack[Recency]) -> types.Hold:
        return types.Hold(await self._http.read(f"/holds/{segment(id)}", recency))

    async def page(self, **filters: Unpack[params.HoldFilter]) -> Page[types.Hold]:
        return await self._http.page("/holds", "holds", checked(filters, {"by"}), types.Hold)

    async def list(self, **filters: Unpack[params.HoldFilter]) -> AsyncGenerator[types.Hold, None]:
        async for page in self._http.pages("/holds", checked(filters, {"by"}), grow_after=1):
            for hold in page["holds"]:
                yield types.Hold(hold)


class Journal(Resource):
    async def page(self, **filters: Unpack[params.JournalFilter]) -> Page[types.JournalEntry]:
        return await self._http.page("/journal", "entries", filters, types.JournalEntry)

    async def list(self, **filters: Unpack[params.JournalFilter]) -> AsyncGenerator[types.JournalEntry, None]:
        """Yields the journal entries that exist now. To continue later, pass the last entry's `cursor` as `after`."""
        async for page in self._http.pages("/journal", filters, grow_after=1):
            for entry in page["entries"]:
                yield types.JournalEntry(entry)

    async def follow(self, **filters: Unpack[params.JournalFilter]) -> AsyncGenerator[types.JournalEntry, None]:
        """Yields the existing journal entries, and then streams new entries indefinitely."""
        async with aclosing(self._http.events("/journal", filters, "entry")) as events:
            async for event in events:
                yield types.JournalEntry(event)


class Sales(Resource):
    async def get(self, **filters: Unpack[params.SalesFilter]) -> types.SalesReport:
        return types.SalesReport(await self._http.read("/sales", filters))


class Locations(Resource):
    async def list(self) -> AsyncGenerator[types.Location, None]:
        for location in (await self._http.read("/locations", {}))["locations"]:
            yield types.Location(location)

    async def put(
        self, code: str, *, key: Key | None = None, **change: Unpack[params.LocationChange]
    ) -> types.Location:
        return types.Location(await self._http.write("PUT", f"/locations/{segment(code)}", members(change), key))

    async def remove(self, code: str, *, key: Key | None = None) -> None:
        await self._http.write("DELETE", f"/locations/{segment(code)}", None, key)

    async def count_sheet(self, code: str) -> str:
        """Returns a location's stock as CSV.

        Importing the file sets the stock of that location to the file's counts.
        """
        return str((await self._http.read(f"/items:export?location={segment(code)}"))["csv"])


class Shop(Resource):
    async def get(self) -> types.Shop:
        return types.Shop(await self._http.read("/shop", {}))

    async def update(self, *, key: Key | None = None, **change: Unpack[params.ShopChange]) -> types.Shop:
        """Changes the shop's settings.

        None removes a setting. Setting `erase_after_days` without `confirm_erasure` raises `ErasureUnconfirmed`.
        Changing or removing the currency converts no price, and raises `CurrencyUnclear` without `keep_prices=True`.
        """
        return types.Shop(await self._http.write("PATCH", "/shop", change, key))

    async def reopen(self, *, key: Key | None = None) -> types.Shop:
        """Lets a store that is closed after a restore sell again. Enter what was lost first, or units are sold twice.

        It changes nothing in an open store.
        """
        return types.Shop(await self._http.write("PATCH", "/shop", {"closed": False}, key))

    async def preview_erasure(self, days: int) -> types.ErasurePreview:
        """Counts the orders that `erase_after_days=days` would erase now. It changes nothing."""
        counts = [count async for count in self._http.pages(f"/retention/{segment(str(days))}/preview", {})]
        return types.ErasurePreview(counts[-1])

    async def retention(self, **recency: Unpack[Recency]) -> types.Retention:
        """Returns the progress of the automatic erasure of personal data from old orders."""
        return types.Retention(await self._http.read("/retention", recency))


class Customers(Resource):
    async def erase(self, customer: str) -> None:
        """Removes `customer` and `note` from all of a customer's orders and holds. Safe to repeat."""
        while (await self._http.write("POST", "/customers:erase", {"customer": customer}))["more"]:
            pass
