"""What a read selects, and how recent it is."""

import json
import time
import uuid
from typing import Any
from urllib.parse import parse_qs, urlsplit

import cluster
from proxy import Exchange, hang
from scenario import Raised, Scenario, lines, new_key

# These choose how a result is cut, ordered or shown, or are narrowest when they are absent.
NO_SELECTORS = "after attributes by kits limit match offset on_sale order read sort stock zone".split()
READS = {"items.page": "items", "orders.page": "orders", "holds.page": "holds", "journal.page": "journal"}
READS |= {"sales.get": "sales", "items.summary": "items:summary"}
SECRET = "whsec_" + "A" * 44


class Selectors(Scenario):
    def setUp(self) -> None:
        super().setUp()
        self.item, self.key = cluster.new_item(), new_key()
        self.order = self.call("orders.create", lines(self.item, 2), key=self.key, customer="ada")

    def test_no_empty_parameter_of_the_api_matches_anything(self) -> None:
        self.call("holds.create", lines(self.item), key=new_key())
        paths, empty = cluster.send("GET", "/openapi.json")["paths"], list[Any](["", []])
        for method, path in READS.items():
            parameters = paths[f"/v1/{path}"]["get"]["parameters"]
            for name in {one["name"] for one in parameters if one["in"] == "query"} - set(NO_SELECTORS):
                with self.subTest(method=method, name=name):
                    self.assertIn(name, self.fails("misuse", method, **{name: None})["message"])
                    for value in empty:
                        try:
                            found = self.call(method, **{name: value})
                        except Raised as raised:
                            self.assertTrue({"Refused", "TypeError", "ValueError"} & set(raised.args[0]["classes"]))
                        else:
                            self.assertFalse(found.get("data", found.get("total")), value)
        self.assertEqual(list(self.iterate("items.list", sku=[])), [])
        self.assertEqual(list(self.iterate("items.list", q=" ? ")), [])
        self.assertRaises(Raised, list, self.iterate("orders.list", customer=None))
        self.assertRaises(Raised, next, self.iterate("journal.follow", kind=[]))
        self.fails("misuse", "items.by_sku", [None])

    def test_no_missing_value_changes_anything(self) -> None:
        sku, before = self.item["sku"], len(self.visited())
        for method in ("orders.take_back", "orders.ship", "orders.reallocate"):
            self.fails("misuse", method, self.key, key=new_key(), lines=None)
        self.fails("misuse", "orders.reallocate", self.key, **{"to": "main", "from": None})
        self.fails("misuse", "orders.create", lines(self.item), key=new_key(), locations=None)
        self.fails("misuse", "orders.batch", [{"lines": lines(self.item), "locations": None}], key=new_key())
        self.fails("misuse", "items.update", sku, add_quantity=1, location=None)
        self.fails("misuse", "stock.count", sku, on_hand=0, location=None)
        self.fails("misuse", "stock.batch", [{"sku": sku, "on_hand": 0, "location": None}])
        self.assertEqual(len(self.visited()), before)
        self.assertRaises(Raised, self.call, "orders.take_back", self.key, key=new_key(), lines=[])
        self.assertEqual(self.call("items.update", sku, attributes={"location": None})["quantity"], 8)

    def test_the_filter_item_takes_a_sku(self) -> None:
        for item in (self.item["sku"], self.item["item_number"], str(self.item["item_number"])):
            self.assertEqual([order["id"] for order in self.iterate("orders.list", item=item)], [self.order["id"]])
        self.fails("NoSuchItem", "orders.page", item="unknown")

    def test_another_client_continues_a_page(self) -> None:
        topic = uuid.uuid4().hex
        for cost in (3, 1, 2):
            cluster.new_item(topic=topic, cost=cost)
        for order, costs in [({"sort": "cost"}, [1, 2, 3]), ({}, [3, 1, 2])]:
            first = self.call("items.page", topic=topic, limit=2, after=None, **order)
            self.connect()
            last = self.call("items.page", topic=topic, limit=2, after=first["next"], **order)
            self.assertEqual(([item["cost"] for item in first["data"] + last["data"]], last["next"]), (costs, None))

    def page_sizes(self, method: str, field: str, pages: int, seconds: float = 0, **filters: Any) -> list[str]:
        """The `limit` of each request with which `method` reads a list. The proxies play a store with so many pages."""
        sizes: list[str] = []

        def respond(exchange: Exchange) -> None:
            sizes.extend(parse_qs(urlsplit(exchange.path).query).get("limit", ["default"]))
            time.sleep(seconds)
            page = {field: [{"quantity": 1}], "next": "1" if len(sizes) < pages else None}
            exchange.respond(200, {"content-type": "application/json"}, json.dumps(page).encode())

        self.proxies.otherwise = respond
        self.assertEqual(len(list(self.iterate(method, **filters))), pages)
        return sizes

    def test_a_long_list_is_read_in_large_pages(self) -> None:
        self.connect(timeout=3600, attempt_timeout=3600, hedge_after=3600)
        for method, field in [("orders.list", "orders"), ("journal.list", "entries"), ("holds.list", "holds")]:
            self.assertEqual(self.page_sizes(method, field, 3), ["default", "1000", "1000"])
        self.assertEqual(self.page_sizes("items.list", "items", 11), ["default"] * 10 + ["1000"])
        self.assertEqual(self.page_sizes("orders.list", "orders", 2, limit=7), ["7", "7"])

    def test_past_stock_is_read_in_long_pages_once_it_has_rows(self) -> None:
        self.connect(timeout=3600, attempt_timeout=36_000, hedge_after=3600)
        sizes: list[str] = []

        def respond(exchange: Exchange) -> None:
            sizes.extend(parse_qs(urlsplit(exchange.path).query).get("limit", ["default"]))
            page = {"rows": [], "percent": min(50 * len(sizes), 100), "next": "1" if len(sizes) < 4 else None}
            exchange.respond(200, {"content-type": "application/json"}, json.dumps(page).encode())

        self.proxies.otherwise = respond
        self.call("stock.report")
        self.assertEqual(sizes, ["default", "default", "50000", "50000"])

    def test_pages_stay_smaller_if_large_ones_could_time_out(self) -> None:
        self.connect(attempt_timeout=30)
        self.assertLessEqual(int(self.page_sizes("orders.list", "orders", 2, seconds=0.8)[1]), 100 * 30 / 4 / 0.8)


class Recency(Scenario):
    def asked_for(self, **options: Any) -> int:
        self.call("items.get", 1, **options)
        return int(self.proxies.seen[-1].headers["X-Min-Revision"])

    def test_a_read_asks_for_what_the_client_has_been_told(self) -> None:
        item = cluster.new_item()
        self.assertEqual(self.asked_for(min_revision=item["revision"]), item["revision"])
        for method in ("journal.list", "journal.follow"):
            self.connect()
            self.assertEqual(next(self.iterate(method, item=item["item_number"]))["revision"], item["revision"])
            self.assertGreaterEqual(self.asked_for(), item["revision"])

    def test_one_read_catches_up_with_a_delivery_of_any_store(self) -> None:
        body = json.dumps({"type": "of.a.later.version", "revision": 2**52, "data": {}})
        reads = [["items.get", 1], ["shop.get"], ["items.waiting_list", 1], ["sales.get"], ["items.summary"]]
        reads += [["stock.get", 1]]
        for method, *arguments in list[Any](reads):
            self.call("verify_webhook", body, self.call("sign_webhook", body, SECRET), SECRET)
            for is_first in (True, False):
                self.call(method, *arguments)
                self.assertEqual("read=linearizable" in self.proxies.seen[-1].path, is_first, method)

    def test_a_call_has_its_own_timeout_and_request_id(self) -> None:
        error = self.fails("NoSuchOrder", "orders.get", new_key())
        self.assertEqual(error["request_id"], error["headers"]["x-request-id"])
        self.proxies.otherwise = hang
        late = self.fails("Unavailable", "shop.get", timeout=0.3)
        self.assertIn("within 0.3 s", late["message"])
        self.assertNotIn(late["request_id"], (None, error["request_id"]))

    def test_a_malformed_url_is_refused(self) -> None:
        for url in ("http://127.0.0.1:port", "http://127.0.0.1:99999"):
            self.fails("misuse", "Store", url)
