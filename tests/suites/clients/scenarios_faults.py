"""Something fails on the way. Each scenario ends with exactly one order, or with the right error."""

import socket
import threading
import time
from functools import partial
from itertools import islice

import cluster
from cluster import Json
from proxy import Exchange, Treatment, forward, hang, lose_response, page, problem
from scenario import Scenario, lines, new_key


class Ordering(Scenario):
    def setUp(self) -> None:
        super().setUp()
        self.item, self.key = cluster.new_item(), new_key()

    def order(self) -> Json:
        return dict(self.call("orders.create", lines(self.item), key=self.key))

    def order_fails(self, kind: str) -> Json:
        return self.fails(kind, "orders.create", lines(self.item), key=self.key)

    def assert_one_order(self, order: Json) -> None:
        self.assertEqual([placed["id"] for placed in cluster.orders(self.item)], [order["id"]])
        self.assertEqual(cluster.stock(self.item)["available"], 9)
        self.assertEqual(len({(sent.headers["Idempotency-Key"], sent.body) for sent in self.proxies.seen}), 1)


class Writes(Ordering):
    def closed_port(self) -> str:
        reserved = socket.socket()
        self.addCleanup(reserved.close)
        reserved.bind(("127.0.0.1", 0))
        return f"http://127.0.0.1:{reserved.getsockname()[1]}"

    def test_the_response_is_lost_after_the_commit(self) -> None:
        self.proxies.script.append(lose_response)
        self.assert_one_order(self.order())
        self.assertEqual(self.visited()[:2], [0, 1])

    def test_the_body_is_cut(self) -> None:
        self.proxies.script.append(partial(forward, cut_at=b'"lines"'))
        self.assert_one_order(self.order())

    def test_a_write_without_a_key_gets_one(self) -> None:
        self.proxies.script.append(lose_response)
        self.call("items.update", self.item["sku"], add_quantity=5)
        self.assertEqual(cluster.stock(self.item)["available"], 15)

    def test_each_step_of_a_checkout_loses_its_response(self) -> None:
        def twice(name: str, *arguments: object, **options: object) -> Json:
            self.proxies.script.append(lose_response)
            return self.call(name, *arguments, **options) or {}

        twice("holds.release", twice("holds.create", lines(self.item, 5), key=new_key())["id"])
        order = twice("holds.buy", twice("holds.create", lines(self.item, 3), key=self.key)["id"])
        twice("orders.take_back", order["id"], lines=lines(self.item), key=new_key())
        self.assertEqual(cluster.stock(self.item)["available"], 8)
        self.assertEqual(twice("orders.cancel", self.key)["order"]["state"], "cancelled")
        self.assertEqual(cluster.stock(self.item)["available"], 10)

    def test_a_proxy_sends_its_own_pages(self) -> None:
        def after_the_commit(exchange: Exchange) -> None:
            lose_response(exchange)
            page(502)(exchange)

        redirect = page(307, location=f"{self.proxies.urls[0]}/elsewhere")
        self.proxies.script.extend([after_the_commit, page(200), page(404), redirect])
        self.assert_one_order(self.order())
        self.assertEqual({sent.path for sent in self.proxies.seen}, {"/v1/orders"})

    def test_429_is_retried_at_the_same_front_end_after_its_time(self) -> None:
        self.proxies.script.append(problem(429, "overloaded", {"retry-after": "1"}))
        began = time.monotonic()
        self.assert_one_order(self.order())
        self.assertGreaterEqual(time.monotonic() - began, 1)
        self.assertEqual(self.visited()[:2], [0, 0])
        self.proxies.script.append(problem(429, "rate-exceeded", {"retry-after": "3600"}))
        self.assertIn("rate-exceeded", self.order_fails("Unavailable")["message"])

    def test_409_is_final(self) -> None:
        self.proxies.script.append(problem(409, "not-on-sale"))
        self.order_fails("NotOnSale")
        self.assertEqual(self.visited(), [0])
        self.proxies.script.append(lose_response)
        self.fails("OutOfStock", "orders.create", lines(self.item, 11), key=new_key())

    def test_no_connection_did_nothing(self) -> None:
        self.connect([self.closed_port(), self.proxies.urls[1]])
        self.proxies.script.append(problem(429, "overloaded", {"retry-after": "3600"}))
        self.order_fails("Unavailable")
        self.assert_one_order(self.order())

    def test_only_the_store_can_say_that_nothing_was_done(self) -> None:
        too_late = problem(429, "overloaded", {"retry-after": "3600"})
        for first, kind in [
            (problem(503, "unavailable"), "Unavailable"),
            (problem(408, "request-timeout"), "Unavailable"),
            (problem(503, "outcome-unknown"), "OutcomeUnknown"),
            (page(503), "OutcomeUnknown"),
        ]:
            self.proxies.script.extend([first, too_late])
            self.order_fails(kind)

    def test_a_blocked_request_is_not_retried_and_denies_no_earlier_attempt(self) -> None:
        # A further attempt would reach the store, and succeed.
        blocked = problem(422, "request-blocked")
        self.proxies.script.append(blocked)
        self.order_fails("RequestBlocked")
        self.proxies.script.extend([problem(503, "outcome-unknown"), blocked])
        self.order_fails("OutcomeUnknown")

    def test_one_deadline_covers_all_attempts(self) -> None:
        def dribble(exchange: Exchange) -> None:
            exchange.respond(201, {})
            while True:
                exchange.client.sendall(b" ")
                time.sleep(0.02)

        self.connect(timeout=0.4, attempt_timeout=3600)
        for treatment in (hang, dribble):
            self.proxies.otherwise = treatment
            self.fails("Unavailable", "items.get", 1)
        self.connect(timeout=2, attempt_timeout=3600)
        self.assertEqual(self.order_fails("OutcomeUnknown")["key"], self.key)

    def test_unknown_codes_and_members_pass_through(self) -> None:
        self.proxies.script.append(problem(409, "on-fire", degrees=451))
        error = self.order_fails("Refused")
        self.assertEqual((error["code"], error["problem"]["degrees"]), ("on-fire", 451))
        self.proxies.script.append(partial(forward, edit=lambda body: body.replace(b'"placed"', b'"new","gift":[1]')))
        order = self.order()
        self.assertEqual((order["state"], order["gift"]), ("new", [1]))


class Hedges(Ordering):
    """With the default `hedge_after`. No attempt times out before its call, so only a hedge gets past a silent one."""

    def treat(self, *treatments: Treatment, urls: list[str] | None = None) -> None:
        """Makes a new client, and gives each front end its treatment."""
        self.proxies.otherwise = lambda exchange: treatments[exchange.front_end](exchange)
        self.call("Store", urls or self.proxies.urls, token=cluster.TOKEN, timeout=cluster.TIMEOUT, attempt_timeout=600)

    def overlap(self, first: Treatment, second: Treatment) -> None:
        """The first front end acts only once the second has responded."""
        responded = threading.Event()

        def early(exchange: Exchange) -> None:
            second(exchange)
            exchange.client.shutdown(socket.SHUT_WR)
            responded.set()

        self.treat(lambda exchange: responded.wait(cluster.TIMEOUT) and first(exchange), early)

    def test_a_front_end_commits_and_falls_silent(self) -> None:
        def stall(exchange: Exchange) -> None:
            forward(exchange, cut_at=b'"lines"')
            hang(exchange)

        for treatment in (stall, hang):
            self.treat(treatment, forward)
            self.assert_one_order(self.order())

    def test_a_handshake_hangs(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as silent:
            self.treat(hang, forward, urls=[f"https://127.0.0.1:{silent.getsockname()[1]}", self.proxies.urls[1]])
            self.assert_one_order(self.order())

    def test_the_client_stays_with_the_winner(self) -> None:
        self.treat(hang, forward)
        self.order()
        # A report is not hedged from here on, however slow this machine is.
        self.call("sales.get", timeout=600)
        self.assertEqual([sent.front_end for sent in self.proxies.seen if "sales" in sent.path][0], 1)

    def test_a_stream_and_a_report_leave_a_silent_front_end(self) -> None:
        self.treat(hang, forward)
        self.assertEqual(next(self.iterate("journal.follow", item=self.item["item_number"]))["kind"], "added")
        self.treat(hang, forward)
        self.call("sales.get")

    def test_retry_after_of_a_503_is_not_waited_for(self) -> None:
        self.treat(problem(503, "unavailable", {"retry-after": "3600"}), forward)
        self.assert_one_order(self.order())

    def test_an_election_is_waited_for_beside_a_silent_front_end(self) -> None:
        responses = iter([problem(503, "unavailable")] * 3)
        self.treat(hang, lambda exchange: next(responses, forward)(exchange))
        self.assert_one_order(self.order())

    def test_a_hedge_that_did_nothing_does_not_speak_for_the_first_attempt(self) -> None:
        for refusal in (problem(401, "token-needed"), problem(429, "overloaded", {"retry-after": "3600"})):
            self.overlap(forward, refusal)
            self.assert_one_order(self.order())
            self.overlap(lose_response, refusal)
            self.order_fails("OutcomeUnknown")

    def test_only_a_refusal_that_the_store_remembers_wins(self) -> None:
        self.treat(hang, forward)
        self.fails("OutOfStock", "orders.create", lines(self.item, 11), key=new_key())
        self.call("holds.create", lines(self.item), key=self.key)
        self.overlap(lose_response, problem(409, "out-of-stock"))
        self.fails("OutcomeUnknown", "holds.buy", self.key)


class Streams(Scenario):
    def setUp(self) -> None:
        super().setUp()
        # Some ways to split lines take U+2028 for the end of one.
        self.item = cluster.new_item(title="Zoë\u2028's")
        self.number = self.item["item_number"]
        for cost in (51, 52, 53):
            cluster.send("PATCH", f"/v1/items/{self.number}", {"cost": cost})

    def test_the_journal_is_cut_inside_an_event(self) -> None:
        self.proxies.script.extend([partial(forward, cut_at=b'"unit_cost":52'), page(502)])
        entries = self.iterate("journal.follow", item=self.number)
        self.assertEqual([entry["lines"][0]["unit_cost"] for entry in islice(entries, 4)], [50, 51, 52, 53])
        cluster.send("PATCH", f"/v1/items/{self.number}", {"cost": 54})
        self.assertEqual(next(entries)["lines"][0]["unit_cost"], 54)

    def test_a_watch_is_cut_inside_an_event_and_then_stalls(self) -> None:
        def only_comments(exchange: Exchange) -> None:
            exchange.respond(200, {"content-type": "text/event-stream"})
            while True:
                exchange.client.sendall(b": waiting\n")
                time.sleep(0.05)

        self.connect(attempt_timeout=1)
        self.proxies.script.extend([partial(forward, cut_at=b'"cost":52'), only_comments])
        changes = (event["changes"][0] for event in self.iterate("items.watch", after=self.item["revision"]))
        seen = islice((change for change in changes if change["item_number"] == self.number), 3)
        self.assertEqual([(one["cost"], one["title"]) for one in seen], [(n, self.item["title"]) for n in (51, 52, 53)])

    def test_an_unknown_kind_passes_and_an_unknown_event_is_skipped(self) -> None:
        def edit(line: bytes) -> bytes:
            news = b"event: news\ndata: not JSON\n\n" if line.startswith(b"id:") else b""
            return news + line.replace(b'"kind":"price"', b'"kind":"donation"')

        self.proxies.otherwise = partial(forward, edit=edit)
        for method in ("journal.follow", "journal.list"):
            entries = self.iterate(method, item=self.number, read="linearizable")
            self.assertEqual([entry["kind"] for entry in islice(entries, 2)], ["added", "donation"])

    def test_pages_are_read_lazily_from_any_front_end(self) -> None:
        entries = self.iterate("journal.list", item=self.number, limit=1, read="linearizable")
        self.assertEqual(self.visited(), [])
        first = next(entries)
        self.proxies.script.append(partial(forward, cut_at=b'"entries"'))
        self.assertEqual([entry["lines"][0]["unit_cost"] for entry in [first, *entries]], [50, 51, 52, 53])

    def test_a_lost_position_raises(self) -> None:
        def ends_with_a_problem(exchange: Exchange) -> None:
            data = b'{"type":"/problems/cursor-gone","status":410,"title":"","detail":"","resume_after":"0-0-0"}'
            exchange.respond(200, {"content-type": "text/event-stream"}, b"event: problem\ndata: " + data + b"\n\n")

        self.call("items.watch", after=9_000_000_000)
        self.fails("Compacted", "next")
        gone = problem(410, "cursor-gone", resume_after="0-0-0")
        for method, treatment in [
            ("journal.follow", ends_with_a_problem),
            ("journal.follow", gone),
            ("journal.list", gone),
            ("items.changes", gone),
        ]:
            self.proxies.script.append(treatment)
            self.call(method)
            self.assertEqual(self.fails("CursorGone", "next")["problem"]["resume_after"], "0-0-0")
