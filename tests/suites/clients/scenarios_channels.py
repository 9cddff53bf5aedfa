"""Orders of other channels, and owed and promised units."""

import uuid

import cluster
from proxy import lose_response
from scenario import Scenario, lines, new_key


class Channels(Scenario):
    def setUp(self) -> None:
        super().setUp()
        self.channel = uuid.uuid4().hex
        self.call("shop.update", shipments=True)
        self.addCleanup(cluster.send, "PATCH", "/v1/shop", {"shipments": False})

    def numbers(self, **filters: object) -> list[int]:
        return [item["item_number"] for item in self.iterate("items.list", **filters)]

    def test_a_report_needs_no_key_and_counts_once(self) -> None:
        item, named = cluster.new_item(1), (self.channel, "#10/42 ü?%2F+")
        self.proxies.script.append(lose_response)
        order = self.call("channels.report", *named, lines(item, 3), version=2, sold_at="2026-12-01T09:00:00Z")
        self.assertEqual((order["channel"], order["reference"]), named)
        older = self.call("channels.report", *named, lines(item), version=1)
        self.assertEqual(older["reported"], self.call("channels.get", *named)["reported"])
        conflict = self.fails("VersionConflict", "channels.report", *named, lines(item), version=2)
        self.assertEqual(conflict["problem"]["version"], 2)
        self.fails("OrderOfChannel", "orders.cancel", order["id"])
        stock = self.call("stock.get", item["sku"])
        self.assertEqual((stock["owed"], stock["sellable"]), (2, 0))
        self.assertIn(item["item_number"], self.numbers(owed=True))
        self.call("channels.report", *named, lines(item, 3), version=3, cancelled=True)
        self.assertNotIn(item["item_number"], self.numbers(owed=True))
        self.assertEqual(self.call("stock.get", item["sku"])["sellable"], 1)

    def test_an_exchange_with_a_discount_and_a_corrected_price(self) -> None:
        sold = {"id": "a", "sku": cluster.new_item()["sku"], "quantity": 3, "shipped": 3, "total": 1000}
        back = {"id": "b", "sku": cluster.new_item()["sku"], "quantity": -1, "total": -200, "location": "main"}
        order = self.call("channels.report", self.channel, 1, [sold, back], version=1, discount=100)
        self.assertEqual((order["total"], order["reported"]["lines"][1]["taken_back"]), (900, 1))
        self.assertEqual(self.call("stock.get", back["sku"])["sellable"], 11)
        self.call("channels.report", self.channel, 1, [sold, back], version=2, discount=400)
        [entry] = self.iterate("journal.list", channel=self.channel, kind="correction")
        self.assertEqual([line["corrected"] for line in entry["lines"]], [-300])
        total = self.call("sales.get", channel=self.channel)["total"]
        self.assertEqual((total["corrected"]["amount"], total["net"]["amount"]), (-300, 400))

    def test_a_warning_stays_with_its_order(self) -> None:
        item = cluster.new_item()
        self.call("channels.report", self.channel, 1, [{"sku": item["sku"], "quantity": 2, "shipped": 2}], version=1)
        self.call("channels.report", self.channel, 1, [{"sku": None, "quantity": 2, "shipped": 2}], version=2)
        order = self.call("channels.get", self.channel, 1)
        [warning] = order["warnings"]
        self.assertEqual((warning["code"], warning["quantity"]), ("units-kept", 2))
        self.assertEqual([line["item_number"] for line in order["reported"]["kept"]], [item["item_number"]])
        [entry] = self.iterate("journal.list", channel=self.channel, kind="warning")
        self.assertEqual(entry["lines"][0]["warning"]["code"], "units-kept")

    def test_the_newer_order_waits(self) -> None:
        item = cluster.new_item(1)
        for number in ("ada", "bob"):
            self.call("channels.report", self.channel, number, lines(item), version=1)
            self.addCleanup(self.call, "channels.report", self.channel, number, lines(item), version=2, cancelled=True)
        [ready] = self.iterate("orders.list", channel=self.channel, ready=True)
        [waiting] = self.iterate("orders.list", channel=self.channel, ready=False)
        self.assertEqual((ready["reference"], waiting["reference"]), ("ada", "bob"))
        missing = {"item_number": item["item_number"], "quantity": 1, "location": "main"}
        self.assertEqual(waiting["waiting_for"], [missing])
        [warning] = self.call("orders.ship", waiting["id"])["warnings"]
        self.assertEqual(warning["code"], "shipped-ahead")

    def test_a_figure_that_was_not_fetched_is_not_unlimited(self) -> None:
        for item, units in [(cluster.new_item(0), 0), (cluster.new_item(0, tracked=False), 99)]:
            [listed] = self.iterate("items.list", sku=item["sku"], stock=True)
            for fetched in (listed, self.call("stock.get", item["sku"])):
                self.assertEqual(self.call("sellable_units", fetched, unlimited=99), units)
            error = self.fails("misuse", "sellable_units", self.call("items.get", item["sku"]), unlimited=99)
            self.assertIn("not fetched", error["message"])
            self.fails("misuse", "sellable_units", listed)

    def test_filters_and_erasure(self) -> None:
        item = cluster.new_item()
        own = self.call("orders.create", lines(item, 2), key=new_key(), channel=self.channel, note="private")
        self.call("channels.report", self.channel, 7, [{"sku": "unknown", "quantity": 1}], version=1)
        unmatched = self.iterate("orders.list", channel=self.channel, unmatched=True)
        self.assertEqual([order["reference"] for order in unmatched], ["7"])
        self.assertEqual(next(self.iterate("journal.list", channel=self.channel))["order"], own["id"])
        self.assertEqual(self.call("sales.get", channel=self.channel)["total"]["sold"]["units"], 2)
        self.call("orders.erase", own["id"])
        self.assertTrue(self.call("orders.get", own["id"])["erased"])
        self.fails("NoSuchOrder", "channels.get", self.channel, 8)

    def test_a_preorder_from_promise_to_return(self) -> None:
        item = cluster.new_item(0)
        self.call("items.update", item["sku"], add_quantity=2, promised=True)
        self.assertIn(item["item_number"], self.numbers(promised=True))
        order = self.call("orders.create", lines(item, 2), key=new_key())["id"]
        self.fails("NotOnShelf", "orders.ship", order)
        self.fails("DeliveryUnclear", "items.update", item["sku"], add_quantity=1)
        self.call("items.update", item["sku"], add_quantity=1, arrived=True)
        self.call("stock.batch", [{"sku": item["sku"], "add_quantity": 1, "arrived": True}])
        counted = self.call("stock.count", item["sku"], on_shelf=1, if_on_shelf=2, accept_shortage=True)
        self.assertEqual(counted["owed"], 1)
        self.call("orders.ship", order, lines=lines(item), **{"from": "main"})
        self.fails("ShipmentsChanged", "orders.ship", order, lines=lines(item), key=new_key(), if_shipped=0)
        self.fails("ReturnsChanged", "orders.take_back", order, key=new_key(), if_returned=1)
        self.call("orders.take_back", order, key=new_key(), if_returned=0, unshipped=True)

    def test_a_missing_condition_sends_nothing(self) -> None:
        item = cluster.new_item()
        order = self.call("orders.create", lines(item), key=new_key())["id"]
        self.fails("misuse", "orders.ship", order, if_shipped=None)
        self.fails("misuse", "orders.take_back", order, key=new_key(), if_returned=None)
        self.fails("misuse", "items.update", item["sku"], cost=1, if_unchanged=None)
        self.fails("misuse", "items.batch", [{"sku": item["sku"], "cost": 1, "if_unchanged": None}], existing="update")

    def test_an_empty_list_ships_nothing(self) -> None:
        order = self.call("orders.create", lines(cluster.new_item()), key=new_key())["id"]
        for method in ("orders.ship", "orders.cancel"):
            for options in list[object]([[], "", 1]):
                self.fails("misuse", method, order, options)
        self.fails("InvalidOrder", "orders.ship", order, lines=[])
        self.assertEqual(self.call("orders.get", order)["shipped"], [])

    def test_a_missing_name_sends_nothing(self) -> None:
        self.proxies.seen.clear()
        for wrong in (None, "", "..", 1.5, True):
            self.fails("misuse", "channels.report", self.channel, wrong, [], version=1)
            self.fails("misuse", "channels.get", wrong, "1")
        for method, name in [("orders", "channel"), ("orders", "unmatched"), ("items", "owed"), ("items", "promised")]:
            self.fails("misuse", f"{method}.page", **{name: None})
        self.fails("misuse", "orders.page", ready=None)
        self.assertEqual(self.visited(), [])
