"""The hard cases of a checkout. conftest.py has the fixtures."""

import uuid
from typing import Any

import httpx

from catalog_store.testing import DevStore

Json = dict[str, Any]


def check_out(browser: httpx.Client, sku: str, quantity: int = 1, **more: str) -> Json:
    request = {"key": str(uuid.uuid4()), "lines": [{"sku": sku, "quantity": quantity}], **more}
    return dict(browser.post("/checkout", json=request).json())


def pay(browser: httpx.Client, payments: dict[str, Json], checkout: Json) -> str:
    """The customer pays, and the provider calls the shop. Returns the outcome."""
    payments[checkout["payment"]]["status"] = "paid"
    return str(browser.post("/paid", json={"payment": checkout["payment"]}).json()["outcome"])


def test_a_voucher(dev_store: DevStore, browser: httpx.Client, payments: dict[str, Json]) -> None:
    checkout = check_out(browser, "MUG", voucher="WELCOME")
    assert pay(browser, payments, checkout) == "sold"
    assert payments[checkout["payment"]]["amount"] == 1050
    assert dev_store.client.orders.get(checkout["order"]).total == 1050


def test_a_sold_out_pack(dev_store: DevStore, browser: httpx.Client, payments: dict[str, Json]) -> None:
    assert pay(browser, payments, check_out(browser, "CAN", 3)) == "sold"
    assert check_out(browser, "SIX")["type"] == "/problems/out-of-stock"
    assert dev_store.client.stock.get("CAN").available == 5
    assert len(payments) == 1


def test_an_expired_hold(dev_store: DevStore, browser: httpx.Client) -> None:
    first = check_out(browser, "MUG")
    dev_store.clock.advance(minutes=34)
    assert check_out(browser, "MUG")["type"] == "/problems/in-other-baskets"
    dev_store.clock.advance(minutes=1)
    assert dev_store.client.holds.get(first["order"]).state == "ended"
    assert check_out(browser, "MUG")["total"] == 1250


def test_a_late_payment(dev_store: DevStore, browser: httpx.Client, payments: dict[str, Json]) -> None:
    cans = check_out(browser, "SIX")
    mug = check_out(browser, "MUG")
    dev_store.clock.advance(days=1)
    assert pay(browser, payments, check_out(browser, "MUG")) == "sold"
    assert pay(browser, payments, cans) == "sold"  # They are still in stock.
    assert pay(browser, payments, mug) == "refunded"
    assert payments[mug["payment"]]["refunded"] == 1250


def test_a_lost_response(dev_store: DevStore, browser: httpx.Client, payments: dict[str, Json]) -> None:
    checkout = check_out(browser, "CAN", 2)
    dev_store.lose_next_response()
    assert pay(browser, payments, checkout) == "sold"
    assert dev_store.lost_responses() == 1
    assert [order.id for order in dev_store.client.orders.list()] == [checkout["order"]]
    assert dev_store.client.stock.get("CAN").on_hand == 6
