"""Every method, once, with what it adds to its route."""

import base64
import json
import queue
import threading
import uuid
from datetime import datetime, timezone
from http.server import BaseHTTPRequestHandler, HTTPServer

from standardwebhooks.webhooks import Webhook

import cluster
from cluster import Json
from proxy import lose_response, problem
from scenario import Scenario, lines, new_key


class Routes(Scenario):
    def test_items(self) -> None:
        sku, topic = f"A/b c+ü?{uuid.uuid4()}", str(uuid.uuid4())
        item = self.call("items.create", title="Shirt", topic=topic, cost=5, quantity=0, sku=sku, barcode="1")
        self.assertEqual((item["tracked"], item["on_sale"], item["in_stock"]), (True, True, False))
        self.call("items.update", sku, tracked=False, barcode=None)
        item = self.call("items.get", sku)
        self.assertEqual((item["quantity"], item["in_stock"], item.get("barcode")), (0, True, None))
        self.fails("EditConflict", "items.update", sku, cost=7, if_unchanged={"cost": 6})
        rows = [{"sku": f"{topic}-{n}", "title": "Sock", "topic": topic, "cost": 1} for n in range(2)]
        self.assertEqual(self.call("items.batch", rows, existing="keep")["added"], 2)
        self.assertEqual(len(list(self.iterate("items.list", topic=topic, limit=1))), 3)
        self.assertEqual(len(list(self.iterate("items.list", numbers=[item["item_number"], 1], stock=True))), 2)
        self.call("items.withdraw", sku, end_holds=True)
        self.assertEqual(self.fails("NoSuchItem", "items.get", sku)["code"], "no-such-item")

    def test_a_new_item_needs_no_topic(self) -> None:
        self.assertEqual(self.call("items.create", title="Pen", cost=5, quantity=1)["topic"], "Other")

    def test_one_item_has_the_stock_that_a_list_has(self) -> None:
        item = cluster.new_item(per_customer=4)
        self.call("holds.create", lines(item, 3), key=new_key(), customer="ada")
        for on_sale, sellable in [(True, 7), (False, 0)]:
            self.call("items.update", item["sku"], on_sale=on_sale)
            [listed] = self.call("items.page", sku=item["sku"], on_sale="any", stock=True)["data"]
            self.assertEqual((listed["held"], listed["sellable"]), (3, sellable))
            for name in (item["item_number"], item["sku"], f"sku:{item['sku']}"):
                self.assertEqual(self.call("items.get", name, stock=True, read="linearizable"), listed)
        self.assertNotIn("held", self.call("items.get", item["sku"], stock=False))
        self.fails("NoSuchItem", "items.get", "unknown", stock=True)

    def test_an_item_may_be_named_as_in_a_url(self) -> None:
        item = cluster.new_item(opens_at="2999-01-01T00:00:00Z")
        number, name = item["item_number"], f"sku:{item['sku']}"
        self.assertEqual(self.call("items.update", name, cost=7)["item_number"], number)
        self.call("stock.count", name, on_hand=4, if_on_hand=10)
        self.assertEqual(self.call("stock.get", name)["on_hand"], 4)
        for method in ("items.waiting_list", "items.open"):
            self.assertEqual(self.call(method, name)["waiting"], 0)
        self.assertEqual(self.call("journal.page", item=name), self.call("journal.page", item=number))
        # An item whose own SKU has the prefix comes first.
        namesake = cluster.new_item(sku=name)
        self.assertEqual(self.call("items.get", name)["item_number"], namesake["item_number"])
        self.call("items.withdraw", name)
        self.assertEqual(self.call("items.get", name)["item_number"], number)
        # So a token that cannot rule such an item out must not change the other.
        self.proxies.script.append(problem(403, "not-permitted"))
        self.fails("NoSuchItem", "items.withdraw", name)

    def test_many_skus_take_few_requests(self) -> None:
        prefix = uuid.uuid4().hex[:4]
        skus = [f"{prefix}&{n}," for n in range(250)]
        self.call("items.batch", [{"sku": sku, "title": "Sock", "cost": 1} for sku in skus])
        for wanted, requests in [(skus[:24], 1), (skus, 2), ([], 0)]:
            self.proxies.seen.clear()
            found = self.call("items.by_sku", [*wanted, "unknown"] if wanted else [], attributes=False)
            self.assertEqual(sorted(found), sorted(wanted))
            self.assertEqual(len({sent.path for sent in self.proxies.seen if "after=" not in sent.path}), requests)
        self.assertEqual(self.call("items.by_sku", [f"{n:ü>120}" for n in range(200)]), {})

    def test_the_feed_of_changes(self) -> None:
        kept, gone = cluster.new_item(), cluster.new_item()
        pages = list(self.iterate("items.changes"))
        self.assertIn(gone["sku"], [item.get("sku") for page in pages for item in page["items"]])
        self.call("items.update", kept["sku"], on_sale=False)
        self.call("items.withdraw", gone["item_number"])
        pages = list(self.iterate("items.changes", after=pages[-1]["next"], limit=1))
        changed = [(item["sku"], item["on_sale"]) for page in pages for item in page["items"]]
        self.assertEqual(changed, [(kept["sku"], False)])
        self.assertEqual([number for page in pages for number in page["withdrawn"]], [gone["item_number"]])

    def test_orders(self) -> None:
        item, key, customer = cluster.new_item(), new_key(), f"Zoë & {uuid.uuid4()}"
        line = {"sku": item["sku"], "quantity": 2, "unit_cost": 25}
        order = self.call("orders.create", [line], key=key, customer=customer, reference=customer[6:], note=None)
        self.assertEqual((order["total"], order["lines"][0]["list_cost"]), (50, 50))
        self.assertEqual(self.call("orders.get", key, read="linearizable"), order)
        self.assertEqual(list(self.iterate("orders.list", reference=customer[6:])), [order])
        self.fails("KeyReused", "orders.create", lines(item), key=key)
        report = self.call("sales.get", by="item", limit=1000, **{"from": order["time"][:10]})
        self.assertIn((item["sku"], 50), [(row.get("sku"), row["net"]["amount"]) for row in report["rows"]])
        self.call("customers.erase", customer)
        self.assertTrue(self.call("orders.get", order["id"])["erased"])

    def test_the_month_end(self) -> None:
        items = [cluster.new_item(), cluster.new_item()]
        order = self.call("orders.create", lines(items[0]), key=new_key(), discount=7)
        day = order["time"][:10]
        sales = self.call("sales.get", period=day[:7], by="item", limit=1000)
        discounts = {row.get("sku"): row["discounted"]["amount"] for row in sales["rows"]}
        self.assertEqual(discounts[items[0]["sku"]], 7)
        report = self.call("stock.report", day=day, limit=1)
        shelves = {row["item_number"]: row["on_shelf"] - row["committed"] for row in report["rows"]}
        self.assertEqual(shelves[items[0]["item_number"]], items[0]["quantity"] - order["lines"][0]["quantity"])
        self.assertEqual(shelves[items[1]["item_number"]], items[1]["quantity"])
        self.assertEqual([report["day"], report["next"], report["incomplete"]], [day, None, False])

    def test_baskets_kits_and_refunds(self) -> None:
        can = cluster.new_item(20, cost=349)
        key = new_key()
        six = self.call("items.create", title="Six", topic="Beer", cost=1799, sku=key, parts=lines(can, 6))
        self.assertEqual((six["quantity"], six["in_stock"]), (3, True))
        self.fails("ItemIsKit", "stock.count", six["sku"], on_hand=1, if_on_hand=3)
        short = self.fails("OutOfStock", "holds.create", lines(six, 4), key=new_key())
        self.assertEqual(short["problem"]["kit"], six["item_number"])
        wanted = [*lines(six), {"id": "ü/2", "sku": can["sku"], "quantity": 3, "total": 1000}]
        self.call("holds.create", wanted, key=key, discount=100)
        order = self.call("holds.buy", key)
        self.assertEqual([(line["id"], line["total"]) for line in order["basket"]], [("1", 1735), ("ü/2", 964)])
        for widened in ({"line": None, "sku": can["sku"]}, {"line": "1", "sku": None}):
            self.fails("misuse", "orders.take_back", key, lines=[{**widened, "quantity": 1}], key=new_key())
        self.fails("misuse", "orders.refund", key, amount=1, line=None, key=new_key())
        self.fails("misuse", "orders.refund", key, amount=1)
        back = [{"line": "ü/2", "quantity": 1}, {"line": "1", "sku": can["sku"], "quantity": 1}]
        self.assertEqual(self.call("orders.take_back", key, lines=back, key=new_key())["returned_total"], 322 + 290)
        self.proxies.script.append(lose_response)
        self.assertEqual(self.call("orders.refund", key, amount=45, line="1", key=new_key())["refunded"], 45)
        error = self.fails("RefundTooLarge", "orders.refund", key, amount=1401, line="1", key=new_key())
        self.assertEqual(error["problem"]["left"], 1400)
        [entry] = self.iterate("journal.list", item=can["item_number"], kind="refund")
        self.assertEqual(entry["amount"], 45)
        report = self.call("sales.get", by="item", kits="whole", limit=1000, **{"from": order["time"][:10]})
        self.assertIn((six["sku"], 1400), [(row.get("sku"), row["net"]["amount"]) for row in report["rows"]])
        self.assertNotIn("parts", self.call("items.update", six["sku"], parts=None))
        self.call("orders.cancel", key)

    def test_every_short_line_is_named(self) -> None:
        one, other = cluster.new_item(1), cluster.new_item(2)
        error = self.fails("OutOfStock", "holds.create", lines(one, 3) + lines(other, 3), key=new_key())
        self.assertIn("Refused", error["classes"])
        self.assertEqual([(line["sku"], line["left"]) for line in error["lines"]], [(one["sku"], 1), (other["sku"], 2)])

    def test_a_cancelled_order_is_not_a_sale(self) -> None:
        item, ordered, held, unseen = cluster.new_item(), new_key(), new_key(), new_key()
        self.call("orders.create", lines(item), key=ordered)
        self.call("holds.buy", self.call("holds.create", lines(item), key=held)["id"])
        for key in (ordered, held, unseen):
            self.call("orders.cancel", key, reason="a test")
        self.fails("Cancelled", "orders.create", lines(item), key=ordered)
        self.fails("Cancelled", "orders.create", lines(item), key=unseen)
        self.fails("Cancelled", "holds.buy", held)
        batch = [{"lines": lines(item)}, {"lines": lines(item, 11)}, {"lines": lines(item), "idempotency_key": ordered}]
        placed, *refused = self.call("orders.batch", batch, key=new_key())
        self.assertEqual(placed["state"], "placed")
        self.assertEqual([error["classes"][0] for error in refused], ["OutOfStock", "Cancelled"])

    def test_holds_and_waiting_lists(self) -> None:
        item, key = cluster.new_item(1, opens_at="2999-01-01T00:00:00Z"), new_key()
        place = self.call("holds.create", lines(item), key=key, customer="ada", wait=True)
        self.assertEqual(place["state"], "waiting")
        self.assertEqual(self.call("items.waiting_list", item["sku"])["waiting"], 1)
        self.call("items.open", item["sku"])
        cluster.eventually(lambda: self.call("holds.get", key)["state"] == "held")
        self.assertGreater(self.call("holds.extend", key, seconds=500)["seconds_left"], 60)
        self.assertEqual([hold["id"] for hold in self.iterate("holds.list", item=item["item_number"])], [place["id"]])
        self.call("holds.buy", key)
        self.fails("AlreadyBought", "holds.release", key)
        self.fails("NoSuchHold", "holds.release", new_key())

    def test_holds_by_token(self) -> None:
        items = [cluster.new_item(100) for _ in range(100)]
        token = cluster.DEV.tokens["hoarder"]
        name = cluster.send("GET", "/v1/access", token=token)["name"]
        own = self.call("holds.create", lines(items[0]), key=new_key())
        self.connect(token=token)
        for _ in range(30):
            self.call("holds.create", [lines(item)[0] for item in items], key=new_key())
        self.fails("NotPermitted", "holds.release_by", own["by"])
        self.connect()
        summary = self.call("holds.summary", read="linearizable")
        self.assertIn({"by": name, "holds": 30, "units": 3000, "places": 0}, summary["holders"])
        self.assertEqual([hold["by"] for hold in self.iterate("holds.list", by=name)], [name] * 30)
        self.fails("misuse", "holds.page", by=None)
        self.proxies.seen.clear()
        self.proxies.script.append(lose_response)
        self.assertEqual(self.call("holds.release_by", name)["holds"], 30)
        self.assertGreater(len(self.proxies.seen), 2, "it took one step only")
        self.assertEqual(self.call("stock.get", items[0]["sku"])["held"], 1)
        self.call("holds.release", own["id"])

    def test_erasure_by_age(self) -> None:
        self.assertEqual(self.call("shop.preview_erasure", 30)["orders"], 0)
        error = self.fails("ErasureUnconfirmed", "shop.update", erase_after_days=30)
        self.assertEqual(error["problem"]["preview"]["orders"], 0)
        self.assertEqual(self.call("shop.retention"), {})
        self.call("shop.update", erase_after_days=30, confirm_erasure=True)
        cluster.eventually(lambda: "next_run_at" in self.call("shop.retention"))
        self.assertNotIn("erase_after_days", self.call("shop.update", erase_after_days=None))

    def test_stock_locations_and_shipments(self) -> None:
        item, key, code = cluster.new_item(), new_key(), f"shop-{uuid.uuid4().hex[:8]}"
        self.call("stock.count", item["sku"], on_hand=8, if_on_hand=10)
        self.call("stock.batch", [{"sku": item["sku"], "add_quantity": 4}], reason="delivery")
        self.call("shop.update", shipments=True)
        self.assertTrue(self.call("shop.get")["shipments"])
        self.call("locations.put", code, sells="when-named")
        self.assertIn(code, [location["code"] for location in self.iterate("locations.list")])
        self.call("stock.transfer", lines(item, 2), to=code, **{"from": "main"})
        self.call("orders.create", lines(item, 2), key=key, locations=[code])
        self.assertEqual(self.call("orders.ship", key, lines=lines(item))["fulfilment"], "partly-shipped")
        self.assertEqual(self.call("orders.ship", key)["fulfilment"], "shipped")
        self.call("locations.remove", code)
        self.assertEqual(self.call("stock.get", item["sku"])["on_shelf"], 10)
        kinds = self.iterate("journal.list", item=item["item_number"], kind=["transfer", "shipment"])
        self.assertEqual([entry["kind"] for entry in kinds], ["transfer", "shipment", "shipment"])

    def test_corrections(self) -> None:
        item, key, code = cluster.new_item(), new_key(), f"shop-{uuid.uuid4().hex[:8]}"
        self.call("shop.update", shipments=True)
        self.call("locations.put", code)
        self.call("stock.transfer", lines(item, 2), to=code, **{"from": "main"})
        self.call("locations.put", code, sells="when-named")
        self.call("orders.create", lines(item, 2), key=key)
        self.call("orders.ship", key)
        self.call("orders.update_shipment", key, 1, reference=code)
        self.assertEqual(len(list(self.iterate("orders.list", shipment_reference=code))), 1)
        self.assertNotIn("references", self.call("orders.update_shipment", key, 1, reference=None))
        self.call("orders.cancel_shipment", key, 1, reason="wrong order", key=new_key())
        self.assertTrue(self.call("orders.shipments", key)[0]["cancelled"])
        order = self.call("orders.reallocate", key, to=code, restock=False, **{"from": "main"})
        self.assertEqual(order["to_ship"][0]["location"], code)
        self.assertRegex(self.call("locations.count_sheet", code), rf"\n{item['item_number']},.*,2,2\n")
        self.call("orders.ship", key)
        self.call("orders.cancel", key, restock_shipped=False)
        self.call("locations.remove", code)
        hold = self.call("holds.create", lines(item), key=new_key())
        self.assertEqual(self.call("holds.buy", hold["id"], shipped=True)["to_ship"], [])
        self.call("items.update", item["sku"], requires_shipping=False)
        self.assertEqual(self.call("orders.create", lines(item), key=new_key())["to_ship"], [])
        self.assertEqual(self.call("stock.get", item["sku"])["on_shelf"], 4)

    def test_misuse_sends_nothing(self) -> None:
        line = [{"item_number": 1, "quantity": 1}]
        for method, first in [("orders.create", line), ("holds.create", line), ("orders.take_back", "ada-1")]:
            self.fails("misuse", method, first)
            for key in (None, "", "two words", "..", 17):
                self.fails("misuse", method, first, key=key)
        self.fails("misuse", "orders.get", "")
        self.fails("misuse", "items.get", None)
        self.fails("misuse", "items.by_sku", "SKU")
        url = self.proxies.urls[0]
        for urls in ([], [url.removeprefix("http://")], [url.replace("//", "//user:password@")]):
            self.fails("misuse", "Store", urls)
        self.assertNotIn("secret", self.fails("misuse", "Store", self.proxies.urls, token="secret\nx")["message"])
        self.assertEqual(self.visited(), [])


class Webhooks(Scenario):
    SECRET = "whsec_" + base64.b64encode(bytes(range(32))).decode()

    def test_signatures(self) -> None:
        body, now = '{"type":"order.placed"}', 1_800_000_000
        signature = "v1,3fDoCiqA6QgFz4yR6hkd/eLE2aPca0hwT1tk3XiIOwQ="
        headers = {"Webhook-Id": "evt_1", "webhook-timestamp": str(now), "webhook-signature": f"v1,old {signature}"}
        events = self.call("verify_webhook", body, headers, self.SECRET, now=now + 300)
        self.assertEqual(events, [{"id": "evt_1", "type": "order.placed"}])
        self.fails("InvalidWebhook", "verify_webhook", body + " ", headers, self.SECRET, now=now)
        self.fails("InvalidWebhook", "verify_webhook", body, headers, "whsec_AAAA", now=now)
        for late in (-301, 301):
            self.fails("InvalidWebhook", "verify_webhook", body, headers, self.SECRET, now=now + late)
        for name in headers:
            for value in ("", "1", "é"):
                self.fails("InvalidWebhook", "verify_webhook", body, {**headers, name: value}, self.SECRET, now=now)
        self.fails("misuse", "verify_webhook", json.loads(body), headers, self.SECRET)
        self.fails("misuse", "verify_webhook", body, headers, "")

    def test_a_batch_that_the_reference_library_has_signed(self) -> None:
        event = {"id": "a", "type": "item.changed", "data": {"title": "Zoë", "quantity": 0, "tracked": False}}
        body = json.dumps({"type": "batch", "data": {"events": [event]}}, ensure_ascii=False)
        now = datetime.now(timezone.utc)
        signature = Webhook(self.SECRET).sign("b", now, body)
        headers = {"webhook-id": "b", "webhook-timestamp": str(int(now.timestamp())), "webhook-signature": signature}
        [verified] = self.call("verify_webhook", body, headers, self.SECRET)
        self.assertEqual((verified["id"], verified["data"]["in_stock"]), ("a", True))

    def test_deliveries_of_the_store(self) -> None:
        deliveries: queue.Queue[tuple[str, Json]] = queue.Queue()

        class Receiver(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers["Content-Length"]))
                self.send_response_only(204)
                self.end_headers()
                deliveries.put((body.decode(), dict(self.headers)))

        server = HTTPServer(("127.0.0.1", 0), Receiver, bind_and_activate=False)
        server.socket.close()
        server.socket = cluster.RECEIVER.dup()
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        url = f"http://127.0.0.1:{server.socket.getsockname()[1]}/hook"
        for batch in (1, 10):
            wanted = {"url": url, "types": ["order.placed"], "after": "now", "batch": batch}
            self.proxies.script.append(lose_response)
            subscription = self.call("request", "POST", "/v1/webhooks", wanted)
            order = self.call("orders.create", lines(cluster.new_item()), key=new_key(), note="private")
            body, headers = deliveries.get(timeout=cluster.TIMEOUT)
            while order["id"] not in body:
                body, headers = deliveries.get(timeout=cluster.TIMEOUT)
            self.call("request", "DELETE", f"/v1/webhooks/{subscription['id']}")
            Webhook(subscription["secret"]).verify(body, headers)
            [event] = self.call("verify_webhook", body, headers, subscription["secret"])
            self.assertEqual((event["type"], event["data"]["order"]), ("order.placed", order["id"]))
            self.assertTrue(event["id"])
            self.assertEqual(event["revision"], order["revision"])

        key, item = new_key(), cluster.new_item()
        self.call("shop.update", shipments=True)
        self.addCleanup(cluster.send, "PATCH", "/v1/shop", {"shipments": False})
        self.call("webhooks.create", key=key, url=url, types=["order.shipped"], headers={"X-Gate": "open"})
        # A replay must show the secret that is in force.
        self.proxies.script.append(lose_response)
        secret = self.call("webhooks.rotate", key)["secret"]
        self.assertEqual(self.call("webhooks.update", key, paused=True)["state"], "paused")
        self.call("webhooks.seek", key, after="now")
        self.proxies.script.append(lose_response)
        self.assertEqual(self.call("webhooks.test", key)["status"], 204)
        self.call("webhooks.update", key, paused=False)
        order = self.call("orders.create", lines(item), key=new_key(), reference="SO-7")
        self.call("orders.ship", order["id"], reference="1Z")
        events: dict[str, Json] = {}
        while event["type"] != "order.shipped":
            body, headers = deliveries.get(timeout=cluster.TIMEOUT)
            if headers.get("x-gate") == "open":
                [event] = self.call("webhooks.verify", body, headers, secret)
                events[event["id"]] = event
        self.assertEqual([event["type"] for event in events.values()], ["webhook.test", "order.shipped"])
        self.assertEqual((event["data"]["reference"], event["data"]["order_reference"]), ("1Z", "SO-7"))
        self.assertEqual([one["id"] for one in self.iterate("webhooks.list")], [self.call("webhooks.get", key)["id"]])
        self.call("webhooks.remove", key)
        self.fails("NoSuchWebhook", "webhooks.test", key)
        Webhook(secret).verify(body, self.call("sign_webhook", body, secret))
