"""The routes of `/v1`, by subject. An `item` is a number or a SKU, and an `id` is an id or the key it was made with."""

from collections.abc import AsyncGenerator, Iterable, Sequence
from contextlib import aclosing
from typing import Literal

from typing_extensions import TypedDict, Unpack

from .. import params, types
from .._errors import StoreError
from .._refusals import BadRequest, NoSuchHold
from .._results import Changes, Page, batch_outcome, changes_of, item_of, placed
from .._wire import (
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


class Recency(TypedDict, total=False):
    read: Literal["linearizable"] | None
    min_revision: int | None


class Resource:
    def __init__(self, transport: Transport) -> None:
        self._http = transport


class Items(Resource):
    async def get(self, item: int | str, **recency: Unpack[Recency]) -> types.Item:
        return item_of(await self._http.read(item_path(item), recency))

    async def by_sku(self, skus: Iterable[str], **filters: Unpack[params.ItemFilter]) -> dict[str, types.Item]:
        """Up to 200 SKUs take one request. Unknown ones are left out, and by default those that are not on sale."""
        found = {}
        for group in sku_groups(skus):
            async for page in self._http.pages("/items", {**filters, "sku": group}):
                found.update({item["sku"]: item_of(item) for item in page["items"]})
        return found

    async def page(self, **filters: Unpack[params.ItemFilter]) -> Page[types.Item]:
        return await self._http.page("/items", "items", filters, item_of)

    async def list(self, **filters: Unpack[params.ItemFilter]) -> AsyncGenerator[types.Item, None]:
        async for page in self._http.pages("/items", filters):
            for item in page["items"]:
                yield item_of(item)

    async def summary(self, **filters: Unpack[params.SummaryFilter]) -> types.ItemSummary:
        """How many items match, in all and for each topic."""
        if matches_nothing(filters):
            return types.ItemSummary({**await self._http.read("/items:summary", {}), "total": 0, "topics": []})
        return types.ItemSummary(await self._http.read("/items:summary", filters))

    async def create(self, *, key: Key | None = None, **item: Unpack[params.NewItem]) -> types.Item:
        return item_of(await self._http.write("POST", "/items", members(item), key))

    async def update(
        self, item: int | str, *, key: Key | None = None, **change: Unpack[params.ItemChange]
    ) -> types.Item:
        """None removes a member."""
        return item_of(await self._http.write("PATCH", item_path(item), checked(change), key))

    async def withdraw(self, item: int | str, *, key: Key | None = None, end_holds: bool | None = None) -> None:
        await self._http.write("DELETE", item_path(item) + query_string({"end_holds": end_holds}), None, key)

    async def batch(
        self, items: Sequence[params.ImportRow], *, key: Key | None = None, **options: Unpack[params.ImportOptions]
    ) -> types.Imported:
        """Adds or updates up to 1,000 items, all or none."""
        return types.Imported(await self._http.write("POST", "/items:batch", members(options, items=items), key))

    async def changes(self, *, after: str | None = None, limit: int | None = None) -> AsyncGenerator[Changes, None]:
        """Pages of the items that have changed since a cursor, or of all. After the last, a copy equals the store."""
        async for page in self._http.pages("/items:changes", {"after": after, "limit": limit}):
            yield changes_of(page)

    async def watch(self, *, after: int | None = None) -> AsyncGenerator[types.WatchChange, None]:
        """Each revision that changes items, live and without end. Raises `Compacted` rather than skip one."""
        async with aclosing(self._http.events("/watch", {"after": after}, "change")) as events:
            async for event in events:
                yield types.WatchChange(event)

    async def waiting_list(self, item: int | str) -> types.WaitingList:
        return types.WaitingList(await self._http.read(f"{item_path(item)}/waiting-list", {}))

    async def open(self, item: int | str) -> types.WaitingList:
        """Opens a limited sale now."""
        return types.WaitingList(await self._http.write("POST", f"{item_path(item)}/open"))


class Stock(Resource):
    async def get(self, item: int | str, **recency: Unpack[Recency]) -> types.Stock:
        path = f"{item_path(item)}/stock"
        try:
            return types.Stock(await self._http.read(path, recency))
        except BadRequest as refusal:
            if 'no argument "read"' not in str(refusal):
                raise
        # Front ends up to 1.3.0 always read the latest stock.
        return types.Stock(await self._http.read(path))

    async def count(
        self, item: int | str, *, key: Key | None = None, **count: Unpack[params.StockCount]
    ) -> types.Stock:
        return types.Stock(await self._http.write("PUT", f"{item_path(item)}/stock", members(count), key))

    async def batch(
        self, counts: Sequence[params.StockRow], *, key: Key | None = None, **options: Unpack[params.StockOptions]
    ) -> types.Counted:
        """Counts, or a delivery as rows with `add_quantity`: all or none."""
        return types.Counted(await self._http.write("POST", "/stock:batch", members(options, counts=counts), key))

    async def transfer(
        self, lines: Sequence[params.ReturnLine], *, key: Key | None = None, **options: Unpack[params.TransferOptions]
    ) -> types.Transfer:
        return types.Transfer(await self._http.write("POST", "/transfers", members(options, lines=lines), key))


class Orders(Resource):
    async def create(
        self,
        lines: Sequence[params.NewLine],
        *,
        key: Key,
        ahead: bool | None = None,
        **options: Unpack[params.OrderOptions],
    ) -> types.Order:
        """Buys all lines or none, once for each `key`. Raises `Cancelled` if that order was cancelled."""
        path = "/orders" + query_string({"ahead": ahead})
        return placed(await self._http.write("POST", path, members(options, lines=lines), checked_key(key)))

    async def batch(self, orders: Sequence[params.OrderBatchEntry], *, key: Key) -> Sequence[types.Order | StoreError]:
        """Places independent orders. Returns for each what `create` would return or raise."""
        response = await self._http.write("POST", "/orders:batch", checked({"orders": orders}), checked_key(key))
        return [batch_outcome(entry) for entry in response["orders"]]

    async def get(self, id: Key, **recency: Unpack[Recency]) -> types.Order:
        return types.Order(await self._http.read(f"/orders/{segment(id)}", recency))

    async def page(self, **filters: Unpack[params.OrderFilter]) -> Page[types.Order]:
        return await self._http.page("/orders", "orders", filters, types.Order)

    async def list(self, **filters: Unpack[params.OrderFilter]) -> AsyncGenerator[types.Order, None]:
        async for page in self._http.pages("/orders", filters):
            for order in page["orders"]:
                yield types.Order(order)

    async def cancel(self, id: Key, **options: Unpack[params.Cancellation]) -> types.CancelResult:
        """Takes everything back. An order or hold with this key that has not arrived yet will be refused."""
        path = f"/orders/{segment(id)}/cancel"
        return types.CancelResult(await self._http.write("POST", path, members(options), id=id))

    async def take_back(self, id: Key, *, key: Key, **options: Unpack[params.NewReturn]) -> types.Order:
        """A return of `lines`, or of all that is left."""
        path = f"/orders/{segment(id)}/returns"
        return types.Order(await self._http.write("POST", path, members(options), checked_key(key)))

    async def refund(self, id: Key, *, key: Key, **options: Unpack[params.NewRefund]) -> types.Order:
        """Records an `amount` that was paid back without goods, for one `line` or the whole order."""
        path = f"/orders/{segment(id)}/refunds"
        return types.Order(await self._http.write("POST", path, members(options), checked_key(key)))

    async def ship(self, id: Key, *, key: Key | None = None, **options: Unpack[params.NewShipment]) -> types.Order:
        """A shipment of `lines`, or of all that is left."""
        return types.Order(await self._http.write("POST", f"/orders/{segment(id)}/shipments", members(options), key))

    async def shipments(self, id: Key, **recency: Unpack[Recency]) -> Sequence[types.Shipment]:
        """Oldest first, with those that were cancelled."""
        found = await self._http.read(f"/orders/{segment(id)}/shipments", recency)
        return [types.Shipment(shipment) for shipment in found["shipments"]]

    async def update_shipment(
        self, id: Key, shipment: int, *, reference: str | None, reason: str | None = None, key: Key | None = None
    ) -> types.Order:
        """None removes the reference."""
        path = f"/orders/{segment(id)}/shipments/{shipment:d}"
        return types.Order(await self._http.write("PATCH", path, {"reference": reference, "reason": reason}, key))

    async def cancel_shipment(
        self, id: Key, shipment: int, *, reason: str | None = None, key: Key | None = None
    ) -> types.Order:
        """Its units are on the shelf, and left to ship again."""
        path = f"/orders/{segment(id)}/shipments/{shipment:d}/cancel"
        return types.Order(await self._http.write("POST", path, {"reason": reason}, key))

    async def reallocate(
        self, id: Key, *, key: Key | None = None, **options: Unpack[params.NewReallocation]
    ) -> types.Order:
        """Has the location `to` ship `lines`, or all that is left."""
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
        """Says how a channel's order looks now, and returns its newest version. Safe to repeat, in any order."""
        path, body = channel_order_path(channel, number), members(options, lines=lines)
        return types.Order(await self._http.write("PUT", path, body, id=f"{channel}/{number}"))

    async def get(self, channel: str, number: str | int, **recency: Unpack[Recency]) -> types.Order:
        return types.Order(await self._http.read(channel_order_path(channel, number), recency))


class Holds(Resource):
    async def create(
        self, lines: Sequence[params.NewLine], *, key: Key, **options: Unpack[params.HoldOptions]
    ) -> types.Hold:
        """Reserves all lines or none, once for each `key`. A repeated call returns the hold in its present `state`."""
        return types.Hold(await self._http.write("POST", "/holds", members(options, lines=lines), checked_key(key)))

    async def buy(self, id: Key, *, ahead: bool | None = None, shipped: bool | None = None) -> types.Order:
        """Safe to repeat. Raises `Cancelled` if the order was cancelled since."""
        path = f"/holds/{segment(id)}/order" + query_string({"ahead": ahead})
        return placed(await self._http.write("POST", path, {"shipped": True} if shipped else None, id=id))

    async def extend(self, id: Key, *, seconds: int, key: Key | None = None) -> types.Hold:
        return types.Hold(await self._http.write("PATCH", f"/holds/{segment(id)}", {"seconds": seconds}, key))

    async def release(self, id: Key) -> None:
        """Safe to repeat."""
        try:
            await self._http.write("DELETE", f"/holds/{segment(id)}", id=id)
        except NoSuchHold as error:
            if not (error.released or error.cancelled):
                raise

    async def release_by(self, name: str) -> types.HoldsReleased:
        """Releases all holds and waiting places of the token with this name. Safe to repeat."""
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
        """What each token holds, the most units first."""
        return types.HoldSummary(await self._http.read("/holds:summary", recency))

    async def get(self, id: Key, **recency: Unpack[Recency]) -> types.Hold:
        return types.Hold(await self._http.read(f"/holds/{segment(id)}", recency))

    async def page(self, **filters: Unpack[params.HoldFilter]) -> Page[types.Hold]:
        return await self._http.page("/holds", "holds", checked(filters, {"by"}), types.Hold)

    async def list(self, **filters: Unpack[params.HoldFilter]) -> AsyncGenerator[types.Hold, None]:
        async for page in self._http.pages("/holds", checked(filters, {"by"})):
            for hold in page["holds"]:
                yield types.Hold(hold)


class Journal(Resource):
    async def page(self, **filters: Unpack[params.JournalFilter]) -> Page[types.JournalEntry]:
        return await self._http.page("/journal", "entries", filters, types.JournalEntry)

    async def list(self, **filters: Unpack[params.JournalFilter]) -> AsyncGenerator[types.JournalEntry, None]:
        """The entries up to now. To continue later, pass the last `cursor` as `after`."""
        async for page in self._http.pages("/journal", filters):
            for entry in page["entries"]:
                yield types.JournalEntry(entry)

    async def follow(self, **filters: Unpack[params.JournalFilter]) -> AsyncGenerator[types.JournalEntry, None]:
        """As `list`, and then live and without end."""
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
        """CSV that an import reads back as the count of this location."""
        return str((await self._http.read(f"/items:export?location={segment(code)}"))["csv"])


class Shop(Resource):
    async def get(self) -> types.Shop:
        return types.Shop(await self._http.read("/shop", {}))

    async def update(self, *, key: Key | None = None, **change: Unpack[params.ShopChange]) -> types.Shop:
        """None removes a member. Without `confirm_erasure`, `erase_after_days` raises `ErasureUnconfirmed`."""
        return types.Shop(await self._http.write("PATCH", "/shop", change, key))

    async def preview_erasure(self, days: int) -> types.ErasurePreview:
        """Counts the orders that `erase_after_days=days` would erase now. It changes nothing."""
        counts = [count async for count in self._http.pages(f"/retention/{segment(str(days))}/preview", {})]
        return types.ErasurePreview(counts[-1])

    async def retention(self, **recency: Unpack[Recency]) -> types.Retention:
        """How far erasure by age has come."""
        return types.Retention(await self._http.read("/retention", recency))


class Customers(Resource):
    async def erase(self, customer: str) -> None:
        """Removes `customer` and `note` from all of a customer's orders and holds. Safe to repeat."""
        while (await self._http.write("POST", "/customers:erase", {"customer": customer}))["more"]:
            pass
