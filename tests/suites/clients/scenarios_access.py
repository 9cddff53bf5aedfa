"""Where a token may be sent, whose orders it reaches, and what a closed store takes."""

import json

import cluster
from proxy import Exchange, lose_response, problem
from scenario import Scenario, lines, new_key
from scenarios_faults import Ordering

# Creating a client sends nothing, so these names are never looked up.
REMOTE = ["http://store.invalid:35303", "http://0.0.0.0", "http://[::]", "http://127.0.0.1.invalid"]
PRIVATE = ["https://store.invalid", "http://localhost:35303", "http://127.0.0.2", "http://[::1]:35303"]


class Tokens(Scenario):
    def test_a_token_crosses_no_network_unencrypted_unless_that_is_allowed(self) -> None:
        for url in REMOTE:
            for options in ({}, {"allow_http": "false"}):
                error = self.fails("misuse", "Store", [PRIVATE[0], url], token="secret", **options)
                self.assertRegex(error["message"], "unencrypted .*allow(_h|H)ttp")
                self.assertNotIn("secret", error["message"])
        self.call("Store", REMOTE, token="secret", allow_http=True)
        self.call("Store", REMOTE)
        self.call("Store", PRIVATE, token="secret")

    def test_the_order_of_another_token_is_refused_and_not_missing(self) -> None:
        item = cluster.new_item()
        key = new_key()
        self.call("orders.create", lines(item), key=key)
        self.connect(token=cluster.DEV.tokens["hoarder"])
        self.fails("NotOwner", "orders.get", key)
        self.fails("NotOwner", "orders.cancel", key)
        self.fails("NotOwner", "orders.create", lines(item), key=key)
        self.assertEqual(cluster.stock(item)["available"], 9)


class Closed(Ordering):
    def test_a_closed_store_is_asked_once(self) -> None:
        # A further attempt would reach the store, and succeed.
        self.proxies.script.append(problem(503, "store-closed", {"retry-after": "1"}))
        self.order_fails("StoreClosed")
        self.assert_one_order(self.order())
        self.assertEqual(self.visited()[:2], [0, 0])

    def test_a_closed_store_denies_no_earlier_attempt(self) -> None:
        self.proxies.script.extend([lose_response, problem(503, "store-closed")])
        self.order_fails("OutcomeUnknown")

    def test_an_order_of_a_batch_is_refused_and_not_unknown(self) -> None:
        def refuse(exchange: Exchange) -> None:
            closed = {"type": "/problems/store-closed", "title": "Closed", "status": 503, "detail": "from the proxy"}
            entry = {"status": 503, "idempotency_key": self.key, "problem": closed}
            exchange.respond(200, {"content-type": "application/json"}, json.dumps({"orders": [entry]}).encode())

        self.proxies.script.append(refuse)
        [error] = self.call("orders.batch", [{"lines": lines(self.item)}], key=self.key)
        self.assertEqual(error["classes"][0], "StoreClosed")

    def test_each_write_that_a_restore_can_lose_takes_lost(self) -> None:
        cluster.send("PATCH", "/v1/shop", {"shipments": True})
        self.call("orders.create", lines(self.item), key=self.key, lost=True)
        self.call("orders.ship", self.key, lost=True)
        hold = self.call("holds.create", lines(self.item), key=new_key(), lost=True)
        self.call("holds.buy", hold["id"], lost=True)
        self.call("orders.batch", [{"lines": lines(self.item)}], key=new_key(), lost=True)
        self.assertEqual({sent.path.partition("?")[2] for sent in self.proxies.seen}, {"lost=true"})
        self.assertEqual(cluster.stock(self.item)["available"], 7)

    def test_reopening_an_open_store_changes_nothing(self) -> None:
        self.assertNotIn("closed", self.call("shop.reopen"))
        self.assertEqual(json.loads(self.proxies.seen[-1].body), {"closed": False})
