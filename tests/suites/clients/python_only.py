"""What only the Python library has to get right: attributes, threads, `fork`, event loops and its hedging."""

import asyncio
import contextvars
import gc
import json
import logging
import multiprocessing
import os
import pickle
import socket
import ssl
import sys
import threading
import time
import unittest
import uuid
import weakref
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timezone
from decimal import Decimal
from typing import Any
from unittest import mock

import httpx

import cluster
from catalog_store import AsyncStore, OutcomeUnknown, OutOfStock, Store, sign_webhook, types, verify_webhook
from catalog_store._retries import Attempts, FrontEnds
from catalog_store._threads import end_idle_threads
from proxy import Proxies
from scenario import new_key


class Python(unittest.TestCase):
    def setUp(self) -> None:
        self.store = Store(cluster.URLS, token=cluster.TOKEN, ca=cluster.CA, timeout=cluster.TIMEOUT)
        self.addCleanup(self.store.close)
        self.sku = cluster.new_item(40, options={"items": "2"})["sku"]

    def buy(self, count: int) -> None:
        for n in range(count):
            key = new_key()
            order = self.store.orders.create([{"sku": self.sku, "quantity": 1}], key=key, note=f"{n} {key}")
            assert order.note == f"{n} {key}", "the response belongs to another request"

    def test_a_sellable_that_was_not_fetched_does_not_pass_for_unlimited(self) -> None:
        self.store.items.update(self.sku, tracked=False)
        with self.assertRaisesRegex(AttributeError, "not fetched"):
            self.assertIsNone(self.store.items.get(self.sku).sellable)
        self.assertIsNone(self.store.stock.get(self.sku).sellable)

    def test_the_proxy_of_the_environment_gets_no_token(self) -> None:
        proxies = Proxies()
        self.addCleanup(proxies.close)
        front_end, proxy = proxies.urls
        with mock.patch.dict(os.environ, {"http_proxy": proxy}, clear=True):
            with Store(front_end, token=cluster.TOKEN, timeout=cluster.TIMEOUT) as store:
                store.shop.get()
            self.assertEqual({sent.front_end for sent in proxies.seen}, {0})
            with httpx.Client() as own:
                self.assertRaisesRegex(ValueError, "proxy", Store, front_end, token="secret", http_client=own)
                Store(front_end, token="secret", http_client=own, allow_http=True)
                os.environ["no_proxy"] = "127.0.0.1"
                Store(front_end, token="secret", http_client=own)

    def test_members_are_attributes(self) -> None:
        order = self.store.orders.create([{"sku": self.sku, "quantity": 1}], key=new_key())
        self.assertEqual((order.lines[0].options, order.note), ({"items": "2"}, None))
        self.assertEqual(types.Transfer({"from": "main"}).from_, "main")
        self.assertFalse(hasattr(order, "colour"))
        self.assertEqual(json.loads(json.dumps(order)), order)
        change = types.WatchChange({"revision": 1, "changes": [{"type": "withdrawn"}, {"type": "put"}]})
        self.assertEqual([type(one) for one in change.changes], [types.ItemWithdrawn, types.ItemPut])

    def test_attribute_and_key_agree(self) -> None:
        item = self.store.items.get(self.sku)
        item.cost = 5
        self.assertEqual(item["cost"], 5)

    def test_everyday_types_are_accepted(self) -> None:
        key, long_ago = uuid.uuid4(), datetime(2020, 1, 1, 1, 2, 3, 456789, timezone.utc)
        self.store.orders.create([{"sku": self.sku, "quantity": 1}], key=key)
        self.assertEqual(self.store.orders.get(key).id, str(key))
        for since in (long_ago, long_ago.date()):
            self.assertEqual(len(self.store.orders.page(item=self.sku, from_=since).data), 1)
        opens_at = self.store.items.update(self.sku, opens_at=long_ago.replace(year=2090)).opens_at
        self.assertIn("2090-01-01T01:02:03", opens_at or "")
        self.assertRaisesRegex(ValueError, "time zone", self.store.orders.page, to=datetime.now())
        self.assertRaisesRegex(TypeError, "minor units", self.store.items.update, self.sku, cost=Decimal("9.99"))
        body, secret = bytearray(b'{"type":"item.changed","data":{"item_number":1,"withdrawn":true}}'), "whsec_AAAA"
        self.assertIsInstance(verify_webhook(body, sign_webhook(body, secret), secret)[0].data, types.WithdrawnItem)

    def test_a_channels_order_and_its_events_have_types(self) -> None:
        sold_at = datetime(2020, 1, 1, tzinfo=timezone.utc)
        order = self.store.channels.report("till", self.sku, [{"quantity": 1, "sku": "?"}], version=1, sold_at=sold_at)
        assert order.reported
        self.assertTrue(order.reported.lines[0].unmatched)
        self.assertIn("2020-01-01T00:00:00", order.reported.sold_at or "")
        for name, kind in [("order.reported", "Order"), ("stock.owed", "Journal"), ("stock.promised", "Journal")]:
            body, secret = json.dumps({"type": name, "data": {}}), "whsec_AAAA"
            [event] = verify_webhook(body, sign_webhook(body, secret), secret)
            self.assertEqual(type(event).__name__, f"{kind}Event")

    def test_the_callers_http_client_is_used_and_left_open(self) -> None:
        hook = mock.Mock()
        with httpx.Client(verify=ssl.create_default_context(cafile=cluster.CA), trust_env=False) as own:
            own.event_hooks["request"].append(hook)
            with Store(cluster.URLS, token=cluster.TOKEN, http_client=own, timeout=cluster.TIMEOUT) as store:
                store.orders.page()
            self.assertEqual((hook.called, own.is_closed, "Authorization" in own.headers), (True, False, False))

    def test_errors_survive_a_task_queue(self) -> None:
        with self.assertRaises(OutOfStock) as raised:
            self.store.orders.create([{"sku": self.sku, "quantity": 41}], key=new_key())
        error = pickle.loads(pickle.dumps(raised.exception))
        self.assertEqual((type(error), error.lines[0].left, error.wanted), (OutOfStock, 40, 41))
        self.assertEqual(error.request_id, error.headers["x-request-id"])
        self.assertEqual(pickle.loads(pickle.dumps(OutcomeUnknown("why", "key"))).key, "key")

    def test_threads_and_forked_processes_share_a_client(self) -> None:
        self.buy(1)
        children = [multiprocessing.get_context("fork").Process(target=self.buy, args=(5,)) for _ in range(3)]
        for child in children:
            child.start()
        with ThreadPoolExecutor() as threads:
            list(threads.map(self.buy, [5] * 4))
        for child in children:
            child.join(cluster.TIMEOUT)
        self.assertEqual([child.exitcode for child in children], [0] * 3)
        self.assertEqual(self.store.stock.get(self.sku).available, 4)
        # Retries would hide a shared TLS connection, which only breaks.
        inherited = self.store._http.connections.client()
        with mock.patch("os.getpid", return_value=-1):
            self.assertIsNot(self.store._http.connections.client(), inherited)
        inherited.close()

    def test_one_client_serves_tasks_and_one_event_loop_after_another(self) -> None:
        store = AsyncStore(cluster.URLS, token=cluster.TOKEN, ca=cluster.CA, timeout=cluster.TIMEOUT)

        async def buy() -> None:
            orders = (store.orders.create([{"sku": self.sku, "quantity": 1}], key=new_key()) for _ in range(5))
            await asyncio.gather(*orders)

        asyncio.run(buy())
        asyncio.run(buy())
        self.assertEqual(self.store.stock.get(self.sku).available, 30)

    def test_an_abandoned_attempt_delays_neither_close_nor_exit(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as silent:
            urls = [f"http://127.0.0.1:{silent.getsockname()[1]}", *cluster.URLS]
            program = f"""import os, catalog_store
options = dict(token=os.environ.get("STORE_TOKEN"), ca={cluster.CA!r}, timeout=3600, attempt_timeout=3600)
with catalog_store.Store({urls!r}, **options) as store:
    store.shop.get()"""
            cluster.run(sys.executable, "-c", program)

    def test_a_call_works_when_no_thread_can_start(self) -> None:
        end_idle_threads()
        with mock.patch("threading.Thread.start", side_effect=RuntimeError) as start:
            self.buy(1)
        self.assertTrue(start.called)

    def test_calls_in_a_row_share_a_thread_which_keeps_nothing_of_them(self) -> None:
        span = contextvars.ContextVar[int]("span")
        seen: list[tuple[threading.Thread, int]] = []
        hooks = {"request": [lambda _: seen.append((threading.current_thread(), span.get()))]}
        tls = ssl.create_default_context(cafile=cluster.CA)
        with httpx.Client(verify=tls, trust_env=False, event_hooks=hooks) as own:
            limits: dict[str, Any] = {"timeout": 3600, "attempt_timeout": 3600, "hedge_after": 3600}
            store = Store(cluster.URLS, token=cluster.TOKEN, http_client=own, **limits)
            for number in range(5):
                span.set(number)
                store.shop.get()
        threads = {thread for thread, _ in seen}
        self.assertEqual((len(threads - {threading.current_thread()}), len(threads)), (1, 1))
        self.assertEqual({number for _, number in seen}, set(range(5)))
        transport = weakref.ref(store._http)
        del store
        end = time.monotonic() + cluster.TIMEOUT
        while transport() is not None and time.monotonic() < end:
            gc.collect()
        self.assertIsNone(transport())

    def test_type_hints_are_inspected_only_once(self) -> None:
        order = {"lines": [{"from": [{"location": "main"}]}], "reported": None, "shipments": "of a later release"}
        types.Order(order)
        with mock.patch("catalog_store._document.get_args") as get_args:
            converted = types.Order(order)
        self.assertEqual((converted, get_args.call_count), (order, 0))
        self.assertEqual([place.location for place in converted.lines[0].from_ or []], ["main"])

    def test_no_log_has_the_token(self) -> None:
        with self.assertLogs(level=logging.DEBUG) as logs:
            self.buy(1)
        self.assertNotIn(cluster.TOKEN, "".join(logs.output))

    def test_the_newest_own_write_counts_for_a_few_seconds(self) -> None:
        front_ends = FrontEnds(cluster.URLS)
        with mock.patch.object(time, "monotonic", return_value=0) as clock:
            for clock.return_value, revision, wanted in [(0, 9, 9), (1, 7, 9), (6, 2, 2)]:
                front_ends.saw(revision)
                self.assertEqual(front_ends.min_revision(), wanted)
            clock.return_value = 12
            self.assertIsNone(front_ends.min_revision())


class HedgingPolicy(unittest.TestCase):
    """Nothing is sent, and the clock is the test's."""

    def setUp(self) -> None:
        self.now, self.front_ends = 0.0, FrontEnds(cluster.URLS)
        clock = mock.patch("catalog_store._retries.time", monotonic=lambda: self.now)
        clock.start()
        self.addCleanup(clock.stop)

    def call(self, timeout: float = 20, what: str = "GET /v1/shop") -> Attempts:
        return Attempts(self.front_ends, (timeout, 6), what)

    def waiting(self, count: int, timeout: float = 20) -> list[Attempts]:
        calls = [self.call(timeout) for _ in range(count)]
        for call in calls:
            call.begin()
        return calls

    def due_after(self, seconds: float, calls: list[Attempts]) -> int:
        self.now += seconds
        return sum(call.is_due() for call in calls)

    def serve(self, seconds: float, what: str = "GET /v1/shop", status: int = 200) -> int:
        """A call whose response takes this long. Returns 1 if it was hedged."""
        call = self.call(what=what)
        attempt, hedges = call.begin(), self.due_after(seconds, [call])
        call.judge(attempt, httpx.Response(status), b"{}")
        return hedges

    def test_a_slow_store_gets_a_tenth_more(self) -> None:
        self.assertEqual(sum(self.serve(2) for _ in range(101)), 5 + 10)

    def test_only_the_first_report_is_hedged(self) -> None:
        self.assertEqual([self.serve(3, "GET /v1/sales") for _ in range(3)], [1, 0, 0])

    def test_concurrent_calls_follow_the_first_winner(self) -> None:
        calls = self.waiting(100)
        self.assertEqual([self.due_after(0.125, calls) for _ in range(2)], [0, 5])
        calls[0].judge(calls[0].begin(), httpx.Response(200), b"{}")
        self.assertEqual(self.due_after(0, calls[5:]), 95)

    def test_an_empty_budget_allows_one_probe_a_second(self) -> None:
        calls = self.waiting(100)
        self.assertEqual([self.due_after(0.25, calls) for _ in range(6)], [5, 1, 0, 0, 0, 1])

    def test_a_silent_front_end_gets_half_of_the_time(self) -> None:
        self.assertEqual(self.due_after(0.5, self.waiting(100, timeout=1)), 100)

    def test_a_busy_front_end_is_not_taken_for_a_silent_one(self) -> None:
        calls = self.waiting(100, timeout=1)
        self.assertEqual(sum(self.serve(0.125) + self.due_after(0, calls) for _ in range(7)), 5)

    def test_429_stops_hedges_for_a_while(self) -> None:
        self.serve(0, status=429)
        self.assertEqual([self.serve(2) for _ in range(3)], [0, 0, 1])
