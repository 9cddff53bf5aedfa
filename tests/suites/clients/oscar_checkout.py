"""Customers and staff use Oscar's own pages, and the store must end up with the right stock."""

import io
import os
import re
import unittest
import uuid
from contextlib import AbstractContextManager
from decimal import Decimal
from functools import cache
from typing import Any
from unittest import mock

import django
from django.apps import apps
from django.contrib.auth import get_user_model
from django.core.management import CommandError, call_command
from django.db import connection
from django.test import Client, override_settings
from django.urls import reverse
from oscar.apps.checkout.signals import pre_payment
from oscar.apps.order.signals import order_placed
from oscar.apps.payment.exceptions import RedirectRequired, UnableToTakePayment
from oscar.core.loading import get_class, get_model

import cluster
from catalog_store import Unavailable
from catalog_store._blocking.transport import Transport
from catalog_store_oscar.conf import store
from cluster import Json
from proxy import Exchange, Proxies, forward, hang, lose_response

os.environ["DJANGO_SETTINGS_MODULE"] = "oscar_shop.settings"
django.setup()

from haystack.models import SearchResult  # noqa: E402
from oscar.test import factories  # noqa: E402

from oscar_shop.checkout.views import gateway  # noqa: E402

Order = get_model("order", "Order")


@cache
def setUpModule() -> None:
    """Once, although each module that imports it runs it."""
    call_command("makemigrations", "catalog_store_oscar", check=True, dry_run=True, verbosity=0)
    # Oscar's own migrations take many seconds, so its tables are made directly.
    others = {app.label: None for app in apps.get_app_configs() if app.label != "catalog_store_oscar"}
    with override_settings(MIGRATION_MODULES=others):
        call_command("migrate", run_syncdb=True, verbosity=0)
    factories.CountryFactory(iso_3166_1_a2="DE", is_shipping_country=True)
    get_model("order", "ShippingEventType").objects.create(name="Shipped")
    get_model("order", "ShippingEventType").objects.create(name="Returned")
    for name in ("Goodwill", "Refunded"):
        get_model("order", "PaymentEventType").objects.create(name=name)
    cluster.send("PATCH", "/v1/shop", {"currency": "EUR", "shipments": True})


def signed_in(**members: Any) -> Any:
    name, client = uuid.uuid4().hex, Client()
    client.force_login(get_user_model().objects.create(username=name, email=f"{name}@example.com", **members))
    return client


def outage() -> AbstractContextManager[Any]:
    return mock.patch.object(Transport, "_send", side_effect=Unavailable("a test"))


class Shop(unittest.TestCase):
    def setUp(self) -> None:
        gateway.reset_mock(side_effect=True)
        self.staff = signed_in(is_staff=True, is_superuser=True)

    def sell(self, quantity: int) -> None:
        """Oscar's own figure is wrong, and must not matter."""
        self.item = cluster.new_item(quantity, cost=2500)
        self.product = factories.create_product(partner_sku=self.item["sku"], price=Decimal(25), num_in_stock=99)

    def sell_packs(self, cans: int) -> None:
        """`item` is the can, and `product` the six-pack. Its box has no SKU."""
        self.item = cluster.new_item(cans, cost=349)
        box = cluster.new_item(10, sku=None, on_sale=False)
        parts = [{"sku": self.item["sku"], "quantity": 6}, {"item_number": box["item_number"], "quantity": 1}]
        pack = cluster.new_item(0, cost=1900, parts=parts)
        self.product = factories.create_product(partner_sku=pack["sku"], price=Decimal("17.99"), num_in_stock=99)

    def at_preview(self, quantity: int = 1) -> Any:
        buyer = signed_in()
        buyer.post(reverse("basket:add", args=[self.product.pk]), {"quantity": quantity})
        address = {"first_name": "Ada", "last_name": "L", "line1": "1 Mill Lane", "line4": "Bonn", "postcode": "53111"}
        buyer.post(reverse("checkout:shipping-address"), address)
        buyer.get(reverse("checkout:shipping-method"))
        self.assertEqual(buyer.get(reverse("checkout:preview")).status_code, 200)
        return buyer

    def place(self, buyer: Any, view: str = "checkout:preview") -> Any:
        return buyer.post(reverse(view), {"action": "place_order"})

    def bought(self, buyer: Any) -> Any:
        response = self.place(buyer)
        self.assertEqual(response.get("Location"), reverse("checkout:thank-you"))
        return Order.objects.get(pk=buyer.session["checkout_order_id"])

    def manage(self, order: Any, **form: Any) -> str:
        """Posts to the order's page in the dashboard, and returns its messages."""
        response = self.staff.post(reverse("dashboard:order-detail", args=[order.number]), form)
        self.staff.cookies.pop("messages", None)
        order.refresh_from_db()
        return " ".join(str(message) for message in response.wsgi_request._messages)

    def set_status(self, order: Any, status: str) -> str:
        return self.manage(order, order_action="change_order_status", new_status=status)

    def ship(self, order: Any, quantity: int) -> None:
        line = order.lines.get().pk
        form = {"selected_line": line, f"selected_line_qty_{line}": quantity, "shipping_event_type": "shipped"}
        form["reference"] = "1Z999"
        self.assertIn("Shipping event created", self.manage(order, line_action="create_shipping_event", **form))

    def record(self, order: Any, code: str, quantity: int = 1, position: int = 0, amount: str = "") -> None:
        """Enters an event for one line: a payment event if it has an amount."""
        line = order.lines.order_by("pk")[position].pk
        kind = "payment" if amount else "shipping"
        form = {"selected_line": line, f"selected_line_qty_{line}": quantity, f"{kind}_event_type": code}
        messages = self.manage(order, line_action=f"create_{kind}_event", amount=amount, reference="", **form)
        self.assertIn("event created", messages)

    def assert_money(self, order: Any, total: int, returned: int = 0, refunded: int = 0) -> None:
        [sold] = self.in_store(order)
        found = sold["total"], sold.get("returned_total", 0), sold.get("refunded", 0)
        self.assertEqual(found, (total, returned, refunded))

    def assert_stock(self, available: int, held: int = 0, committed: int = 0) -> None:
        stock = cluster.stock(self.item)
        self.assertEqual((stock["available"], stock["held"], stock["committed"]), (available, held, committed))

    def in_store(self, order: Any) -> list[Json]:
        return list(cluster.send("GET", f"/v1/orders?reference={order.number}&read=linearizable")["orders"])

    def sync(self) -> str:
        call_command("sync_store", stdout=(printed := io.StringIO()))
        return printed.getvalue()

    def count(self, on_shelf: int) -> None:
        count = {"on_shelf": on_shelf, "if_on_shelf": cluster.stock(self.item)["on_shelf"]}
        self.assertIn("revision", cluster.send("PUT", f"/v1/items/{self.item['item_number']}/stock", count))

    def question(self, order: Any) -> str:
        """The name of the question with which `sync_store` fails."""
        printed = io.StringIO()
        with self.assertLogs(level="ERROR"):
            self.assertRaisesRegex(CommandError, order.number, call_command, "sync_store", stdout=printed)
        [name] = re.findall(rf"manage.py answer_store {order.number} (\w+) --restock", printed.getvalue())
        return str(name)

    def answer(self, order: Any, question: str, restock: str) -> None:
        call_command("answer_store", order.number, question, "--restock", restock, stdout=io.StringIO())

    def change_item(self, **change: Any) -> None:
        self.assertIn("revision", cluster.send("PATCH", f"/v1/items/{self.item['item_number']}", change))

    def synced_figure(self) -> int:
        for url in cluster.URLS:
            cluster.send("GET", "/v1/shop?read=linearizable", url=url)
        self.sync()
        return int(self.product.stockrecords.get().num_in_stock)


class Checkout(Shop):
    def test_a_checkout_sells_once_if_each_write_is_hedged(self) -> None:
        def commit_and_fall_silent(exchange: Exchange) -> None:
            key = exchange.headers["Idempotency-Key"]
            if key and exchange is next(sent for sent in proxies.seen if sent.headers["Idempotency-Key"] == key):
                lose_response(exchange)
                hang(exchange)
            else:
                forward(exchange)

        proxies = Proxies()
        proxies.otherwise = commit_and_fall_silent
        self.addCleanup(proxies.close)
        self.addCleanup(store.cache_clear)
        store.cache_clear()
        self.sell(2)
        timeouts = {"TIMEOUT": cluster.TIMEOUT, "PAGE_TIMEOUT": cluster.TIMEOUT}
        with override_settings(CATALOG_STORE={"URLS": proxies.urls, **timeouts}):
            self.assertEqual(len(self.in_store(self.bought(self.at_preview()))), 1)
        self.assert_stock(1, committed=1)

    def test_a_second_buyer_is_refused_while_the_first_pays_and_the_leader_dies(self) -> None:
        self.sell(1)
        first, second = self.at_preview(), self.at_preview()
        responses = []

        def meanwhile(*_: object) -> None:
            gateway.side_effect = None
            self.addCleanup(cluster.operate, "restart", cluster.kill_leader())
            responses.append(self.place(second))

        gateway.side_effect = meanwhile
        order = self.bought(first)
        self.assertEqual([response.get("Location") for response in responses], [reverse("basket:summary")])
        gateway.assert_called_once_with(int(order.number), 25)
        self.assertEqual([sold["reference"] for sold in cluster.orders(self.item)], [order.number])
        self.assert_stock(0, committed=1)
        self.assertFalse(self.product.stockrecords.get().num_allocated)
        self.ship(order, 1)
        self.assertEqual(self.in_store(order)[0]["fulfilment"], "shipped")
        self.assert_stock(0)

    def test_of_two_buyers_who_both_saw_the_last_unit_one_is_refused_before_paying(self) -> None:
        self.sell(1)
        slow, fast = self.at_preview(), self.at_preview()
        orders = []

        def overtake(**_: object) -> None:
            pre_payment.disconnect(overtake)
            orders.append(self.bought(fast))

        pre_payment.connect(overtake)
        self.assertIn("No longer available in this quantity", self.place(slow).content.decode())
        gateway.assert_called_once_with(int(orders[0].number), 25)
        self.assertEqual(Order.objects.filter(lines__product=self.product).count(), 1)

    def test_a_declined_card_frees_the_units_and_the_next_card_buys_them(self) -> None:
        self.sell(1)
        buyer = self.at_preview()

        def decline(*_: object) -> None:
            self.assert_stock(0, held=1)
            raise UnableToTakePayment("The card was declined")

        gateway.side_effect = decline
        for view in ("checkout:preview", "plugin"):
            self.assertIn("The card was declined", self.place(buyer, view).content.decode())
            self.assert_stock(1)
        gateway.side_effect = None
        order = self.bought(buyer)
        self.assertEqual([call.args[0] for call in gateway.call_args_list], [int(order.number)] * 3)
        self.assert_stock(0, committed=1)

    def test_a_customer_who_comes_back_from_a_payment_page_is_not_in_their_own_way(self) -> None:
        self.sell(1)
        buyer = self.at_preview()
        gateway.side_effect = [RedirectRequired("/bank"), None]
        self.assertEqual(self.place(buyer).get("Location"), "/bank")
        self.assert_stock(0, held=1)
        get_model("basket", "Basket").objects.get(lines__product=self.product).thaw()
        self.bought(buyer)
        self.assert_stock(0, committed=1)

    def test_a_payment_that_outlasts_its_hold_gets_only_what_is_there(self) -> None:
        self.sell(2)

        def lose_hold(*_: object) -> None:
            [hold] = cluster.send("GET", f"/v1/holds?item={self.item['item_number']}&read=linearizable")["holds"]
            cluster.send("DELETE", f"/v1/holds/{hold['id']}")

        def lose_units(*_: object) -> None:
            lose_hold()
            cluster.send("POST", "/v1/orders", {"lines": [{"sku": self.item["sku"], "quantity": 1}], "shipped": True})

        gateway.side_effect = lose_hold
        self.bought(self.at_preview())
        gateway.side_effect = lose_units
        with self.assertLogs(level="ERROR") as logs:
            self.assertIn("could not be placed", self.place(self.at_preview()).content.decode())
        self.assertIn("refund any payment", logs.output[0])
        self.assert_stock(0, committed=1)

    def test_an_order_is_cancelled_and_reopened_while_there_are_units(self) -> None:
        self.sell(1)
        order = self.bought(self.at_preview())
        self.set_status(order, "Cancelled")
        self.assert_stock(1)
        self.set_status(order, "Pending")
        self.assertEqual([sold["state"] for sold in self.in_store(order)], ["cancelled", "placed"])
        order.set_status("Cancelled")
        cluster.send("POST", "/v1/orders", {"lines": [{"sku": self.item["sku"], "quantity": 1}]})
        self.assertIn("out-of-stock", self.set_status(order, "Pending"))
        self.assertEqual(order.status, "Cancelled")

    def test_a_cancellation_does_not_restock_what_was_shipped(self) -> None:
        self.sell(5)
        order = self.bought(self.at_preview(4))
        self.ship(order, 1)
        self.ship(order, 1)
        self.assert_stock(1, committed=2)
        self.set_status(order, "Cancelled")
        self.assert_stock(3)
        self.assertIn("place a new order", self.set_status(order, "Pending"))

    def test_a_cancellation_does_not_restock_what_the_store_has_shipped(self) -> None:
        for in_oscar in (0, 1):
            self.sell(2 + in_oscar)
            order = self.bought(self.at_preview(2 + in_oscar))
            if in_oscar:
                self.ship(order, in_oscar)
            parcel = {"lines": [{"sku": self.item["sku"], "quantity": 1}]}
            cluster.send("POST", f"/v1/orders/{self.in_store(order)[0]['id']}/shipments", parcel)
            self.set_status(order, "Cancelled")
            self.sync()
            self.assert_stock(1)
            self.assertIn("place a new order", self.set_status(order, "Pending"))

    def test_a_cancellation_restocks_what_needs_no_shipping(self) -> None:
        self.sell(1)
        self.change_item(requires_shipping=False)
        self.set_status(self.bought(self.at_preview()), "Cancelled")
        self.assert_stock(1)

    def test_a_preorder_that_oscar_ships_early_is_sent_after_the_delivery(self) -> None:
        self.sell(0)
        self.change_item(add_quantity=3, promised=True)
        self.assertEqual(self.synced_figure(), 3)
        order = self.bought(self.at_preview(2))
        with self.assertLogs(level="ERROR"):
            self.ship(order, 2)
            self.assertRaises(CommandError, self.sync)
        self.change_item(add_quantity=3, arrived=True)
        self.assertEqual(self.synced_figure(), 1)
        self.assert_stock(1)

    def test_the_copied_figure_leaves_out_what_another_location_owes(self) -> None:
        self.sell(3)
        cluster.send("PUT", "/v1/locations/stall", {})
        report = {"version": 1, "lines": [{"sku": self.item["sku"], "quantity": 2}], "locations": ["stall"]}
        cluster.send("PUT", "/v1/channels/market/orders/1", report)
        self.assertEqual((cluster.stock(self.item)["owed"], self.synced_figure()), (2, 1))

    def test_the_store_records_the_price_after_a_discount(self) -> None:
        self.sell(2)
        offers = factories.RangeFactory(products=[self.product])
        benefit = factories.BenefitFactory(range=offers, type="Percentage", value=50)
        factories.create_offer(product_range=offers, benefit=benefit)
        [line] = self.in_store(self.bought(self.at_preview(2)))[0]["lines"]
        self.assertEqual((line["unit_cost"], line["list_cost"]), (1250, 2500))

    def test_what_an_outage_delays_is_sent_later(self) -> None:
        self.sell(3)
        self.sync()
        buyer, down = self.at_preview(2), outage()
        gateway.side_effect = lambda *_: down.__enter__()
        self.addCleanup(down.__exit__, None, None, None)
        with self.assertLogs(level="ERROR"):
            order = self.bought(buyer)
            self.ship(order, 1)
            strategy = get_class("partner.strategy", "Selector")().strategy()
            self.assertFalse(strategy.fetch_for_product(self.product).availability.is_available_to_buy)
            self.assertRaises(CommandError, call_command, "sync_store", stdout=io.StringIO())
        self.assert_stock(1, held=2)
        self.doCleanups()
        for expected in (f"order {order.number}: up to date\n", ""):
            self.assertEqual(self.sync(), expected)
            self.assert_stock(1, committed=1)

    def test_a_page_of_products_takes_one_request(self) -> None:
        products = []
        for _ in range(20):
            self.sell(1)
            products.append(self.product)
        shelf = factories.RangeFactory(products=products, is_public=True)

        def search(*_: object, start_offset: int = 0, end_offset: int | None = None, **__: object) -> Json:
            """As a real backend, which returns only keys. The simple one cannot apply Oscar's filters."""
            found = [SearchResult("catalogue", "product", product.pk, 0) for product in products]
            return {"results": found[start_offset:end_offset], "hits": len(found)}

        backend = mock.patch("haystack.backends.simple_backend.SimpleSearchBackend.search", search)
        backend.start()
        self.addCleanup(backend.stop)
        for page in (shelf.get_absolute_url(), reverse("catalogue:index")):
            with mock.patch.object(Transport, "_send", autospec=True, side_effect=Transport._send) as send:
                self.assertGreater(Client().get(page).content.decode().count("instock"), 10, page)
            self.assertEqual(send.call_count, 1, page)

    def test_an_order_that_a_receiver_rolls_back_is_logged_for_a_refund(self) -> None:
        def broken(**_: object) -> None:
            raise RuntimeError("analytics are down")

        self.sell(2)
        for left, is_atomic in [(2, False), (1, True)]:
            with mock.patch.dict(connection.settings_dict, ATOMIC_REQUESTS=is_atomic):
                buyer = self.at_preview()
                order_placed.connect(broken)
                with self.assertLogs(level="ERROR") as logs:
                    self.place(buyer)
                order_placed.disconnect(broken)
                self.assertIn("refund any payment", logs.output[0])
                self.assert_stock(left, committed=2 - left)
                self.bought(buyer)
        self.assert_stock(0, committed=2)

    def test_a_limit_is_named(self) -> None:
        self.sell(5)
        cluster.send("PATCH", f"/v1/items/{self.item['item_number']}", {"per_customer": 2})
        self.assertIn(f"{self.product.title} is limited to 2 per", self.place(self.at_preview(3)).content.decode())

    def test_a_delivery_in_the_store_sends_the_stock_alerts(self) -> None:
        self.sell(0)
        self.sync()
        user = get_user_model().objects.last()
        alert = get_model("customer", "ProductAlert").objects.create(product=self.product, user=user)
        cluster.send("PATCH", f"/v1/items/{self.item['item_number']}", {"add_quantity": 4})
        for url in cluster.URLS:
            cluster.send("GET", "/v1/shop?read=linearizable", url=url)
        self.sync()
        alert.refresh_from_db()
        self.assertEqual((self.product.stockrecords.get().num_in_stock, alert.status), (4, "Closed"))
