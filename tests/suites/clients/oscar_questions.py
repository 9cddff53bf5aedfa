"""What Oscar cannot know about the shelf goes to the staff, and the units stay off sale until they answer."""

import io
from typing import Any
from unittest import mock

from django.apps import apps
from django.conf import settings
from django.core.management import CommandError, call_command
from django.db import transaction

import cluster
from catalog_store.testing import DevStore
from catalog_store_oscar.conf import store
from oscar_checkout import Shop, outage, setUpModule  # noqa: F401


class BeforeShipments(Shop):
    """Shipments cannot be turned off once units are committed, so this class's name makes it the first to run."""

    def setUp(self) -> None:
        super().setUp()
        self.addCleanup(cluster.send, "PATCH", "/v1/shop", {"shipments": True})
        self.assertNotIn("status", cluster.send("PATCH", "/v1/shop", {"shipments": False}))

    def count(self, on_shelf: int) -> None:
        count = {"on_hand": on_shelf, "if_on_hand": cluster.stock(self.item)["on_hand"]}
        self.assertIn("revision", cluster.send("PUT", f"/v1/items/{self.item['item_number']}/stock", count))

    def assert_available(self, units: int) -> None:
        self.assertEqual(cluster.stock(self.item)["available"], units)

    def cancelled(self, order: Any) -> str:
        with self.assertLogs(level="ERROR"):
            self.set_status(order, "Cancelled")
        return self.question(order)

    def test_a_cancellation_after_a_count_that_included_its_units(self) -> None:
        self.sell(5)
        order = self.bought(self.at_preview(2))
        self.count(5)
        self.answer(order, self.cancelled(order), "no")
        self.assertEqual(self.in_store(order)[0]["state"], "cancelled")
        self.assert_available(5)

    def test_staff_can_cancel_in_the_store_instead(self) -> None:
        self.sell(5)
        order = self.bought(self.at_preview(2))
        self.count(4)
        self.cancelled(order)
        cluster.send("POST", f"/v1/orders/{self.in_store(order)[0]['id']}/cancel", {"restock_shipped": True})
        self.assertIn("up to date", self.sync())
        self.assert_available(6)

    def test_the_answered_rest_comes_back_once(self) -> None:
        with mock.patch.dict(settings.CATALOG_STORE, RETURNED_EVENTS=[]):
            self.sell(5)
            order = self.bought(self.at_preview(3))
            self.ship(order, 2)
            self.count(3)
            self.answer(order, self.cancelled(order), "yes")
            self.record(order, "goodwill", amount="1")
            self.assert_money(order, 7500, returned=2500, refunded=100)
            self.assert_available(4)

    def test_an_order_from_before_shipments(self) -> None:
        self.sell(5)
        order = self.bought(self.at_preview(2))
        cluster.send("PATCH", "/v1/shop", {"shipments": True})
        question = self.cancelled(order)
        self.assert_available(3)
        self.answer(order, question, "yes")
        self.assert_available(5)


class NewStore(Shop):
    def test_past_orders_take_no_units_from_a_new_store_unless_that_is_asked_for(self) -> None:
        apps.get_model("catalog_store_oscar", "Attempt").objects.all().delete()
        self.sell(5)
        self.bought(self.at_preview(2))
        self.sync()
        self.addCleanup(store.cache_clear)
        for answer, available in [("forget", 3), ("send", 1)]:
            with DevStore(currency="EUR") as new, mock.patch.dict(settings.CATALOG_STORE, URLS=[new.url]):
                store.cache_clear()
                new.client.items.create(sku=self.item["sku"], title="A book", cost=2500, quantity=3)
                with transaction.atomic():
                    self.assertRaisesRegex(CommandError, "--past-orders", self.sync)
                    self.assertEqual(new.client.stock.get(self.item["sku"]).available, 3)
                    call_command("sync_store", past_orders=answer, stdout=io.StringIO())
                    self.assertEqual(self.sync(), "")
                    self.assertEqual(new.client.stock.get(self.item["sku"]).available, available)
                    transaction.set_rollback(True)


class WithShipments(Shop):
    def returned_after_a_count(self) -> Any:
        """Of five units, two were shipped. The count finds four."""
        self.sell(5)
        order = self.bought(self.at_preview(2))
        self.ship(order, 2)
        self.count(4)
        with self.assertLogs(level="ERROR"):
            self.record(order, "returned")
        self.assert_stock(4)
        return order

    def test_a_return_waits_for_the_answer(self) -> None:
        for restock, available in [("no", 4), ("yes", 5)]:
            order = self.returned_after_a_count()
            self.answer(order, self.question(order), restock)
            self.assertEqual(self.sync(), "")
            self.assert_stock(available)
            self.assert_money(order, 5000, returned=2500)

    def test_an_answer_holds_only_for_the_units_of_its_question(self) -> None:
        order = self.returned_after_a_count()
        first = self.question(order)
        with self.assertLogs(level="ERROR"):
            self.record(order, "returned")
            self.assertRaisesRegex(CommandError, "2 of item", self.answer, order, first, "yes")
        self.assert_stock(4)
        self.answer(order, self.question(order), "no")
        self.assert_money(order, 5000, returned=5000)
        self.assert_stock(4)

    def test_an_answer_outlasts_an_outage_and_cannot_be_changed(self) -> None:
        order = self.returned_after_a_count()
        question = self.question(order)
        self.assertRaisesRegex(CommandError, "no open question", self.answer, order, "unknown", "yes")
        with outage(), self.assertLogs(level="ERROR"):
            self.assertRaisesRegex(CommandError, "the answer is saved", self.answer, order, question, "yes")
        self.assertRaisesRegex(CommandError, "no open question", self.answer, order, question, "no")
        self.sync()
        self.assert_stock(5)
