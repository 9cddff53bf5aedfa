"""The store goes back to a backup, and Oscar does not. Oscar's token lacks the right `edit`."""

from unittest import mock

from django.apps import apps
from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.core.management import CommandError

import cluster
from catalog_store_oscar.conf import store
from oscar_checkout import Order, Shop, setUpModule  # noqa: F401
from oscar_shop.checkout.views import gateway


class Restore(Shop):
    def setUp(self) -> None:
        super().setUp()
        self.addCleanup(cluster.reopen)

    def test_a_closed_store_takes_no_payment_and_drops_no_paid_order(self) -> None:
        self.sell(3)
        self.sync()
        restore = cluster.back_up()
        lost = self.bought(self.at_preview())
        paying = self.at_preview()
        late = self.at_preview()
        gateway.side_effect = lambda *_: restore()
        with self.assertLogs(level="ERROR") as logs:
            paid = self.bought(paying)
        self.assertIn("store-closed", logs.output[0])
        self.assertEqual(self.in_store(paid), [], "it waits for the older orders")
        gateway.reset_mock(side_effect=True)
        for _ in range(2):
            self.assertIn("The shop is closed", self.place(late).content.decode())
            self.sync()
        gateway.assert_not_called()
        self.assertEqual(list(Order.objects.filter(lines__product=self.product).order_by("pk")), [lost, paid])
        self.assert_stock(1, committed=2)
        cluster.reopen()
        self.bought(late)

    def test_the_token_is_sent_unencrypted_only_with_allow_http(self) -> None:
        self.addCleanup(store.cache_clear)
        store.cache_clear()
        with mock.patch.dict(settings.CATALOG_STORE, URLS=["http://store.invalid"]):
            self.assertRaisesRegex(ImproperlyConfigured, "unencrypted", store)
            settings.CATALOG_STORE["ALLOW_HTTP"] = True
            store()

    def test_the_last_unit_is_not_sold_twice_even_if_sync_store_never_ran(self) -> None:
        apps.get_model("catalog_store_oscar", "FeedPosition").objects.all().delete()
        self.sell(1)
        late, restore = self.at_preview(), cluster.back_up()
        order = self.bought(self.at_preview())
        [before] = self.in_store(order)
        restore()
        self.assertIn(f"order {order.number}: up to date", self.sync())
        [after] = self.in_store(order)
        for field in ("id", "lines", "customer"):
            self.assertEqual(after[field], before[field])
        cluster.reopen()
        self.place(late)
        gateway.assert_called_once()
        self.ship(order, 1)
        self.assert_stock(0)

    def test_all_lost_changes_are_sent_again(self) -> None:
        self.sell(10)
        shipped, cancelled, reopened, cut_short, by_staff = (self.bought(self.at_preview(2)) for _ in range(5))
        cluster.send("POST", f"/v1/orders/{self.in_store(by_staff)[0]['id']}/cancel")
        self.sync()
        restore = cluster.back_up()
        self.ship(shipped, 2)
        self.ship(cut_short, 1)
        for order in (cancelled, reopened, cut_short):
            self.set_status(order, "Cancelled")
        self.set_status(reopened, "Pending")
        self.ship(self.bought(self.at_preview(4)), 1)
        self.assert_stock(1, committed=5)
        buyer = self.at_preview()
        restore()
        cluster.reopen()  # Too early.
        gateway.reset_mock()
        with self.assertLogs(level="ERROR") as logs:
            self.place(buyer)
        self.assertIn("sync_store", logs.output[0])
        gateway.assert_not_called()
        self.sync()
        self.assertEqual(self.sync(), "")
        self.assert_stock(1, committed=5)
        self.bought(buyer)

    def test_lost_kits_returns_and_refunds_are_sent_again(self) -> None:
        self.sell_packs(36)
        returned, refunded = (self.bought(self.at_preview(2)) for _ in range(2))
        self.ship(returned, 2)
        self.sync()
        restore = cluster.back_up()
        lost = self.bought(self.at_preview(2))
        self.record(returned, "returned")
        self.record(refunded, "goodwill", amount="2.50")
        restore()
        with self.assertLogs(level="ERROR"):
            self.ship(lost, 1)
        self.sync()
        self.assert_money(returned, 3598, returned=1799)
        self.assert_money(refunded, 3598, refunded=250)
        self.assert_money(lost, 3598)
        self.assert_stock(6, committed=18)

    def test_an_answer_is_lost_with_its_count(self) -> None:
        self.sell(2)
        order = self.bought(self.at_preview())
        self.ship(order, 1)
        self.sync()
        restore = cluster.back_up()
        self.count(2)
        with self.assertLogs(level="ERROR"):
            self.record(order, "returned")
        self.answer(order, self.question(order), "no")
        restore()
        self.sync()
        self.assert_stock(2)

    def test_a_question_about_a_reopened_order_holds_up_no_checkout(self) -> None:
        self.sell(3)
        order = self.bought(self.at_preview())
        shipments = f"/v1/orders/{self.in_store(order)[0]['id']}/shipments"
        cluster.send("POST", shipments, {})
        self.sync()
        restore = cluster.back_up()
        cluster.send("POST", f"{shipments}/1/cancel", {})
        self.set_status(order, "Cancelled")
        self.set_status(order, "Pending")
        restore()
        question = self.question(order)
        cluster.reopen()
        self.bought(self.at_preview())
        self.answer(order, question, "yes")
        self.assertEqual([sold["state"] for sold in self.in_store(order)], ["cancelled", "placed"])
        self.assert_stock(1, committed=2)

    def test_a_checkout_writes_with_buy_and_price_alone(self) -> None:
        self.sell_packs(6)
        self.addCleanup(store.cache_clear)
        store.cache_clear()
        with mock.patch.dict(settings.CATALOG_STORE, TOKEN=cluster.new_token("read,buy,price")):
            self.assert_money(self.bought(self.at_preview()), 1799)

    def test_an_order_that_no_longer_fits_is_named_until_its_units_arrive(self) -> None:
        self.sell(1)
        restore = cluster.back_up()
        order = self.bought(self.at_preview())
        restore()
        other = {"lines": [{"sku": self.item["sku"], "quantity": 1}], "shipped": True}
        cluster.send("POST", "/v1/orders?lost=true", other)
        for _ in range(2):
            with self.assertLogs(level="ERROR"):
                self.assertRaisesRegex(CommandError, order.number, self.sync)
        cluster.send("PATCH", f"/v1/items/{self.item['item_number']}", {"add_quantity": 3})
        self.sync()
        self.assert_stock(2, committed=1)
