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
        [warning] = self.call("items.update", item["sku"], add_quantity=1)["warnings"]
        self.assertEqual(warning["code"], "delivery-unclear")
        self.call("stock.batch", [{"sku": item["sku"], "add_quantity": 1, "arrived": True}])
        self.assertEqual(self.call("stock.count", item["sku"], on_shelf=1, accept_shortage=True)["owed"], 1)
        self.call("orders.ship", order, lines=lines(item), **{"from": "main"})
        self.fails("ReturnsChanged", "orders.take_back", order, key=new_key(), if_returned=1)
        self.call("orders.take_back", order, key=new_key(), if_returned=0, unshipped=True)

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
        self.assertEqual(self.visited(), [])
