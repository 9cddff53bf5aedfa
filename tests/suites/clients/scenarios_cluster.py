"""The scenarios that a dev store cannot run: they need several servers, TLS or an operator."""

import threading
import uuid
from functools import partial

import cluster
from proxy import Exchange, lose_response, page
from scenarios_faults import Ordering


class Servers(Ordering):
    def test_a_front_end_is_killed(self) -> None:
        def kill(exchange: Exchange) -> None:
            lose_response(exchange)
            cluster.operate("kill", "frontend-1")

        self.addCleanup(cluster.operate, "restart", "frontend-1")
        self.proxies.script.append(kill)
        self.assert_one_order(self.order())
        # The client stays with the one that works.
        self.proxies.seen.clear()
        self.call("stock.get", self.item["item_number"])
        self.assertEqual(self.visited()[0], 1)
        # Without the proxy, over TLS.
        self.connect(cluster.URLS)
        self.assertEqual(self.order()["state"], "placed")
        self.assertEqual(len(cluster.orders(self.item)), 1)

    def test_a_front_end_is_frozen_and_sends_the_order_late(self) -> None:
        ended = threading.Event()

        def late(exchange: Exchange) -> None:
            lose_response(exchange)
            ended.set()

        self.connect(attempt_timeout=1)
        self.proxies.script.append(late)
        cluster.operate("pause", "frontend-1")
        try:
            order = self.order()
        finally:
            cluster.operate("resume", "frontend-1")
        self.assertTrue(ended.wait(cluster.TIMEOUT))
        self.assert_one_order(order)

    def test_the_leader_is_killed(self) -> None:
        def kill(exchange: Exchange) -> None:
            lose_response(exchange)
            self.addCleanup(cluster.operate, "restart", cluster.kill_leader())

        self.connect(attempt_timeout=cluster.TIMEOUT)
        self.proxies.script.append(kill)
        self.assert_one_order(self.order())

    def test_the_token_is_revoked_between_attempts(self) -> None:
        name = f"till-{uuid.uuid4().hex[:8]}"
        token = cluster.catalogctl("token", "add", name, "--can", "buy").strip()

        def wait_until(is_known: bool) -> None:
            for url in cluster.URLS:
                ask = partial(cluster.send, "GET", "/v1/access", url=url, token=token)
                cluster.eventually(lambda: ("rights" in ask()) == is_known)  # noqa: B023

        def revoke(exchange: Exchange) -> None:
            lose_response(exchange)
            cluster.catalogctl("token", "remove", name)
            wait_until(is_known=False)

        wait_until(is_known=True)
        printed = self.connect(token=token)
        self.proxies.script.append(revoke)
        error = self.order_fails("OutcomeUnknown")
        self.assertEqual(error["key"], self.key)
        self.assertNotIn(token, printed + error["message"] + self.order_fails("TokenNeeded")["message"])
        # The key belongs to the revoked token, so another one can only look the order up.
        self.connect()
        self.order_fails("NotOwner")
        order = self.call("orders.get", self.key, read="linearizable")
        self.assertEqual([placed["id"] for placed in cluster.orders(self.item)], [order["id"]])

    def test_a_client_reads_its_own_writes_at_another_front_end(self) -> None:
        changed = self.call("items.update", self.item["item_number"], cost=70)
        self.proxies.script.append(page(502))
        self.assertEqual(self.call("items.get", self.item["item_number"])["cost"], 70)
        self.assertGreaterEqual(int(self.proxies.seen[-1].headers["X-Min-Revision"]), changed["revision"])
