"""Each refusal that asks a question has its class, and each library can send the answer."""

import uuid

import cluster
from cluster import Json
from scenario import Scenario, lines, new_key


class Questions(Scenario):
    def setUp(self) -> None:
        super().setUp()
        self.call("shop.update", shipments=True)
        self.addCleanup(cluster.send, "PATCH", "/v1/shop", {"shipments": False})
        self.item = cluster.new_item()
        self.sku = self.item["sku"]

    def order(self, quantity: int, shipped: int = 0) -> str:
        key = new_key()
        self.call("orders.create", lines(self.item, quantity), key=key)
        self.addCleanup(self.call, "orders.cancel", key, restock_shipped=False)
        if shipped:
            self.call("orders.ship", key, lines=lines(self.item, shipped))
        return key

    def assert_stock(self, **expected: int) -> None:
        stock = cluster.stock(self.item)
        self.assertEqual({name: stock.get(name, 0) for name in expected}, expected)

    def test_a_cancellation_of_shipped_units(self) -> None:
        order = self.order(3, shipped=1)
        self.assertEqual(self.fails("CancellationUnclear", "orders.cancel", order)["problem"]["shipped"], 1)
        self.call("orders.cancel", order, restock_shipped=False)
        self.assert_stock(available=9)

    def test_the_answer_to_a_return_needs_a_new_key(self) -> None:
        order = self.order(2, shipped=1)
        back: Json = {"lines": lines(self.item), "key": new_key()}
        self.fails("ReturnUnclear", "orders.take_back", order, **back)
        self.fails("ReturnUnclear", "orders.take_back", order, unshipped=False, **back)
        self.call("orders.take_back", order, unshipped=False, lines=lines(self.item), key=new_key())
        self.assert_stock(on_shelf=10, committed=1)

    def test_a_return_of_units_with_two_prices(self) -> None:
        key = new_key()
        gift = {"id": "gift", "sku": self.sku, "quantity": 1, "total": 0}
        self.call("orders.create", [*lines(self.item), gift], key=key, shipped=True)
        self.fails("PriceUnclear", "orders.take_back", key, lines=lines(self.item), key=new_key())
        order = self.call("orders.take_back", key, lines=[{"line": "gift", "quantity": 1}], key=new_key())
        self.assertEqual(order["returned_total"], 0)

    def test_a_write_off_where_units_are_owed(self) -> None:
        order = self.order(2)
        self.call("stock.count", self.sku, on_shelf=1, if_on_shelf=10, accept_shortage=True)
        loss: Json = {"lines": lines(self.item), "unshipped": True, "restock": False}
        self.fails("LossUnclear", "orders.take_back", order, key=new_key(), **loss)
        self.call("orders.take_back", order, key=new_key(), missing=False, **loss)
        self.assert_stock(on_shelf=0, owed=1)

    def test_a_count_says_what_it_expects_and_includes(self) -> None:
        self.order(4)
        self.fails("CountUnclear", "stock.count", self.sku, on_hand=5, if_on_hand=6)
        error = self.fails("ConditionNeeded", "stock.count", self.sku, on_shelf=9, if_on_shelf=None)
        self.assertEqual(error["problem"]["on_shelf"], 10)
        self.call("stock.count", self.sku, on_hand=5, without_committed=True, overwrite=True)
        self.assert_stock(on_shelf=9)
        rows = [{"sku": self.sku, "on_shelf": 8}]
        self.fails("ConditionNeeded", "stock.batch", rows)
        self.call("stock.batch", rows, overwrite=True)
        self.assert_stock(on_shelf=8)

    def test_units_that_a_count_may_have_included(self) -> None:
        returned = self.order(1, shipped=1)
        never_left = self.order(2, shipped=2)
        cancelled = self.order(1, shipped=1)
        self.call("stock.count", self.sku, on_shelf=8, if_on_shelf=6)
        self.fails("CountedSince", "orders.take_back", returned, key=new_key())
        self.call("orders.take_back", returned, key=new_key(), restock=True)
        self.fails("CountedSince", "orders.cancel_shipment", never_left, 1)
        self.call("orders.cancel_shipment", never_left, 1, restock=False)
        self.assert_stock(on_shelf=9, committed=2)
        self.call("orders.cancel_shipment", cancelled, 1, restock=True)
        self.assert_stock(on_shelf=10, committed=3)

    def test_tracking_begins_with_a_count(self) -> None:
        self.call("shop.update", shipments=False)
        self.call("items.update", self.sku, tracked=False)
        self.call("orders.create", lines(self.item, 8), key=new_key())
        self.fails("CountNeeded", "items.update", self.sku, tracked=True)
        self.call("stock.count", self.sku, on_hand=2, if_on_hand=10, tracked=True)
        self.fails("OutOfStock", "holds.create", lines(self.item, 3), key=new_key())

    def test_the_sku_of_a_withdrawn_item(self) -> None:
        self.order(3)
        self.call("items.withdraw", self.sku)
        again: Json = {"sku": self.sku, "title": "A book", "topic": "Books", "cost": 50}
        error = self.fails("WithdrawnCommitted", "items.create", quantity=10, **again)
        free = 10 - error["problem"]["committed"]
        self.assertEqual(self.call("items.create", quantity=free, without_withdrawn=True, **again)["quantity"], 7)

    def test_the_shelf_of_a_sale_at_a_till(self) -> None:
        code = f"shop-{uuid.uuid4().hex[:8]}"
        self.call("locations.put", code)
        self.call("stock.transfer", lines(self.item, 2), to=code, **{"from": "main"})
        self.fails("LocationUnclear", "orders.create", lines(self.item), key=new_key(), shipped=True)
        self.call("orders.create", lines(self.item), key=new_key(), shipped=True, locations=[code])
        hold = self.call("holds.create", lines(self.item), key=new_key())["id"]
        self.fails("LocationUnclear", "holds.buy", hold, shipped=True)
        self.fails("misuse", "holds.buy", hold, shipped=True, locations=None)
        self.call("holds.buy", hold, shipped=True, locations=[code])
        self.call("locations.remove", code)
        self.assert_stock(on_shelf=8)

    def test_an_item_without_a_price(self) -> None:
        sku = new_key()
        self.call("items.batch", [{"sku": sku, "title": "Sock"}])
        self.fails("PriceNeeded", "items.update", sku, on_sale=True)
        self.assertTrue(self.call("items.update", sku, on_sale=True, cost=0)["on_sale"])

    def test_another_currency(self) -> None:
        self.call("shop.update", currency="EUR")
        for currency in ("HUF", None):
            self.fails("CurrencyUnclear", "shop.update", currency=currency)
            self.assertEqual(self.call("shop.update", currency=currency, keep_prices=True).get("currency"), currency)

    def test_the_amount_of_unmatched_lines(self) -> None:
        channel = uuid.uuid4().hex
        self.call("channels.report", channel, 1, [{"sku": "unknown", "quantity": 1, "total": 7000}], version=1)
        self.assertEqual(self.call("sales.get", channel=channel)["total"]["unmatched"]["amount"], 7000)
