"""`holds.settle` returns the order or rules it out, and says neither unless the store has."""

import cluster
from cluster import Json
from proxy import Exchange, forward, lose_response, problem
from scenario import Scenario, lines, new_key


class Settling(Scenario):
    def setUp(self) -> None:
        super().setUp()
        self.item = cluster.new_item(1)
        self.hold = self.call("holds.create", lines(self.item), key=new_key(), seconds=1)["id"]

    def change_item(self, **change: object) -> None:
        self.assertIn("revision", cluster.send("PATCH", f"/v1/items/{self.item['item_number']}", change))

    def end_hold(self) -> None:
        cluster.send("POST", "/v1/test/clock", {"advance_seconds": 5})
        cluster.eventually(lambda: cluster.stock(self.item)["held"] == 0)

    def lose_units(self) -> None:
        self.end_hold()
        self.change_item(add_quantity=-1)

    def assert_sold(self, order: Json) -> None:
        self.assertEqual((order["id"], order["state"]), (self.hold, "placed"))
        self.assertEqual([placed["id"] for placed in cluster.orders(self.item)], [self.hold])

    def test_a_hold_is_bought_once_and_stays_cancelled(self) -> None:
        self.proxies.script.append(lose_response)
        for _ in range(2):
            self.assert_sold(self.call("holds.settle", self.hold))
        self.call("orders.cancel", self.hold)
        self.assertIsNone(self.call("holds.settle", self.hold))

    def test_missing_units_rule_the_order_out_even_after_a_delivery(self) -> None:
        self.lose_units()
        self.assertIsNone(self.call("holds.settle", self.hold))
        self.change_item(add_quantity=1)
        self.assertIsNone(self.call("holds.settle", self.hold))
        self.assertEqual(cluster.orders(self.item), [])

    def test_a_released_hold_is_cancelled(self) -> None:
        self.call("holds.release", self.hold)
        self.assertIsNone(self.call("holds.settle", self.hold, keep=True))
        self.assertTrue(cluster.send("GET", f"/v1/orders/{self.hold}?read=linearizable")["cancelled"])

    def test_a_delayed_purchase_before_the_cancellation_is_the_sale(self) -> None:
        def buy_first(exchange: Exchange) -> None:
            self.change_item(add_quantity=1)
            cluster.send("POST", f"/v1/holds/{self.hold}/order")
            forward(exchange)

        self.lose_units()
        self.proxies.script.extend([forward, buy_first])
        self.assert_sold(self.call("holds.settle", self.hold))

    def test_a_kept_lost_or_paused_sale_can_be_bought_later(self) -> None:
        self.lose_units()
        self.fails("OutOfStock", "holds.settle", self.hold, keep=True)
        self.fails("OutOfStock", "holds.settle", self.hold, lost=True)
        self.change_item(add_quantity=1, on_sale=False)
        self.fails("NotOnSale", "holds.settle", self.hold)
        self.change_item(on_sale=True)
        self.assert_sold(self.call("holds.settle", self.hold))

    def test_an_unknown_hold_is_not_ruled_out(self) -> None:
        key = new_key()
        self.fails("NoSuchHold", "holds.settle", key)
        order = self.call("orders.create", lines(cluster.new_item()), key=key)
        self.assertEqual(self.call("holds.settle", key)["id"], order["id"])

    def test_no_other_refusal_cancels(self) -> None:
        refusals = [(503, "store-closed", "StoreClosed"), (403, "not-owner", "NotOwner")]
        refusals += [(409, "still-waiting", "StillWaiting"), (409, "of-a-later-release", "Refused")]
        for status, code, kind in refusals:
            self.proxies.script.append(problem(status, code))
            self.fails(kind, "holds.settle", self.hold)
        self.assert_sold(self.call("holds.settle", self.hold))

    def test_an_unknown_outcome_of_any_step_is_neither_answer(self) -> None:
        gone, bought = problem(409, "out-of-stock"), problem(409, "already-bought", order=self.hold)
        # The refusal ends the retries at once, and says nothing about the attempt before it.
        unknown = [problem(503, "outcome-unknown"), problem(401, "token-needed")]
        for steps in ([], [gone]):
            self.proxies.script.extend([*steps, *unknown])
            self.assertEqual(self.fails("OutcomeUnknown", "holds.settle", self.hold)["key"], self.hold)
        for steps in ([gone, bought], [problem(404, "no-such-hold")]):
            self.proxies.script.extend([*steps, problem(429, "overloaded", {"retry-after": "3600"})])
            self.fails("Unavailable", "holds.settle", self.hold)
