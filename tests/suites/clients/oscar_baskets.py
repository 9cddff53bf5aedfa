"""The store must have Oscar's amounts to the cent: with vouchers, kits, returns and refunds."""

from decimal import Decimal
from typing import Any
from unittest import mock

from django.conf import settings
from django.core.management import CommandError
from django.urls import reverse
from oscar.apps.payment.exceptions import RedirectRequired
from oscar.core.loading import get_class, get_model

import cluster
from catalog_store_oscar.conf import store
from oscar_checkout import Shop, setUpModule  # noqa: F401
from oscar_shop.checkout.views import gateway
from proxy import Exchange, Proxies, forward, problem

# isort: split
# These need the shop that `oscar_checkout` has set up.
from oscar.test import factories

from catalog_store_oscar import amounts, sales


class Baskets(Shop):
    def with_voucher(self) -> Any:
        """Three units for 70.00 instead of 75.00."""
        self.sell(3)
        products = factories.RangeFactory(products=[self.product])
        benefit = factories.BenefitFactory(range=products, type="Absolute", value=5)
        code = self.item["sku"].upper()
        offer = factories.create_offer(name=code, offer_type="Voucher", product_range=products, benefit=benefit)
        factories.VoucherFactory(name=code, code=code).offers.add(offer)
        buyer = self.at_preview(3)
        buyer.post(reverse("basket:vouchers-add"), {"code": code})
        return buyer

    def at_two_prices(self) -> Any:
        """Two units of one SKU at 25.00, and two at 10.00."""
        self.sell(4)
        cheaper = factories.create_product(
            partner_name="Outlet", partner_sku=self.item["sku"], price=Decimal(10), num_in_stock=99
        )
        basket = factories.create_basket(empty=True)
        basket.strategy = get_class("partner.strategy", "Selector")().strategy()
        for product in (self.product, cheaper):
            basket.add_product(product, 2)
        return basket

    def test_a_voucher_is_exact_also_after_a_customer_comes_back_from_a_payment_page(self) -> None:
        buyer = self.with_voucher()
        gateway.side_effect = [RedirectRequired("/bank"), None]
        self.place(buyer)
        get_model("basket", "Basket").objects.get(lines__product=self.product).thaw()
        order = self.bought(buyer)
        self.ship(order, 3)
        self.record(order, "returned")
        self.record(order, "refunded", amount="23.34")
        self.record(order, "goodwill", amount="1.01")
        self.assert_money(order, 7000, returned=2334, refunded=101)
        with self.assertLogs("catalog_store_oscar", "WARNING"):
            self.record(order, "goodwill", amount="50")
        self.assert_money(order, 7000, returned=2334, refunded=4666)
        self.assert_stock(1)

    def test_returns_and_cancellations_take_the_right_line_of_a_sku(self) -> None:
        order = factories.create_order(basket=self.at_two_prices())
        self.record(order, "shipped", 2)
        self.record(order, "shipped", position=1)
        self.set_status(order, "Cancelled")
        self.assert_money(order, 7000, returned=1000)
        self.record(order, "returned", position=1)
        sales.mark_changed(order.number)
        self.assert_money(order, 7000, returned=2000)
        self.assert_stock(2)

    def test_a_cancellation_without_shipments_returns_the_rest_once(self) -> None:
        # Shipments cannot be turned off once units are committed, so this test's name makes it the first.
        self.addCleanup(cluster.send, "PATCH", "/v1/shop", {"shipments": True})
        cluster.send("PATCH", "/v1/shop", {"shipments": False})
        for events, returned in [([], 1000), (["returned"], 2000)]:
            with mock.patch.dict(settings.CATALOG_STORE, RETURNED_EVENTS=events):
                order = factories.create_order(basket=self.at_two_prices())
                self.assertNotIn("fulfilment", self.in_store(order)[0])
                self.record(order, "shipped", 2)
                self.record(order, "shipped", position=1)
                self.set_status(order, "Cancelled")
                self.record(order, "returned", position=1)
                self.assert_money(order, 7000, returned=returned)

    def test_an_order_has_its_own_amounts_and_a_refund_leaves_out_tax(self) -> None:
        basket = self.at_two_prices()
        sales.hold("callback-1", [sales.Line(self.item["sku"], 4, Decimal(99))], "EUR", None)
        order = factories.create_order(number="callback-1", basket=basket)
        self.assert_stock(0, committed=4)
        order.lines.filter(product=self.product).update(line_price_incl_tax=60)
        order.total_incl_tax = 80
        order.save()
        self.record(order, "goodwill", amount="6")
        goodwill = get_model("order", "PaymentEventType").objects.get(code="goodwill")
        get_class("order.processing", "EventHandler")().handle_payment_event(order, goodwill, Decimal(8))
        self.assert_money(order, 7000, refunded=500 + 700)
        self.assertEqual([line.get("refunded", 0) for line in self.in_store(order)[0]["basket"]], [500, 0])

    def test_a_kit_is_held_shipped_and_returned_as_its_parts(self) -> None:
        self.sell_packs(18)
        buyer = self.at_preview(3)
        self.change_item(per_customer=12)
        self.assertIn(f"An item in {self.product.title} is limited to 12", self.place(buyer).content.decode())
        self.change_item(per_customer=None)
        gateway.side_effect = [RedirectRequired("/bank"), None]
        self.place(buyer)
        get_model("basket", "Basket").objects.get(lines__product=self.product).thaw()
        order = self.bought(buyer)
        self.ship(order, 1)
        self.ship(order, 1)
        self.record(order, "returned")
        self.assert_stock(6, committed=6)
        self.set_status(order, "Cancelled")
        self.assert_money(order, 5397, returned=3598)
        self.assertEqual(self.synced_figure(), 2)

    def test_an_order_without_a_basket_is_matched_by_sku(self) -> None:
        basket = self.at_two_prices()
        rows = [{"sku": self.item["sku"], "quantity": 4, "unit_cost": 1750}]
        with mock.patch.object(amounts, "exact_lines", return_value=rows):
            order = factories.create_order(basket=basket)
        self.assertNotIn("basket", self.in_store(order)[0])
        self.record(order, "goodwill", amount="1")
        self.record(order, "shipped", 2, position=1)
        self.record(order, "returned", position=1)
        self.assert_stock(1, committed=2)
        self.set_status(order, "Cancelled")
        self.assert_money(order, 7000, returned=3 * 1750, refunded=100)

    def test_edited_quantities_get_a_rounded_unit_price(self) -> None:
        lines = [("CAN", 2, Decimal(7)), ("CAN", 1, Decimal(3))]
        sent = amounts.submit(lambda wanted: wanted, lines, {"CAN": 4, "CUP": 1}, "EUR")
        self.assertEqual(sent, [{"sku": "CAN", "quantity": 4, "unit_cost": 333}, {"sku": "CUP", "quantity": 1}])

    def test_a_refused_refund_holds_up_no_shipment_and_is_sent_later(self) -> None:
        def refuse_refunds(exchange: Exchange) -> None:
            (problem(409, "upgrade-required") if exchange.path.endswith("/refunds") else forward)(exchange)

        proxies = Proxies()
        self.addCleanup(proxies.close)
        self.addCleanup(store.cache_clear)
        store.cache_clear()
        with mock.patch.dict(settings.CATALOG_STORE, URLS=proxies.urls):
            proxies.otherwise = refuse_refunds
            order = factories.create_order(basket=self.at_two_prices())
            with self.assertLogs(level="ERROR"):
                self.record(order, "goodwill", amount="1", position=1)
                self.record(order, "shipped", 2, position=1)
                self.record(order, "returned", position=1)
                self.assertRaisesRegex(CommandError, order.number, self.sync)
            self.assert_stock(1, committed=2)
            proxies.otherwise = forward
            self.set_status(order, "Cancelled")
            self.assert_money(order, 7000, returned=2 * 2500 + 1000, refunded=100)
