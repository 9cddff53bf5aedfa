"""A shop's server: it holds units while a customer pays, and moves money only on a definite answer."""

import json
import os
import sys
from datetime import datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import quote

import httpx

from catalog_store import (
    AlreadyBought,
    CancellationUnclear,
    Cancelled,
    CountedSince,
    NoSuchHold,
    NoSuchOrder,
    NotOwner,
    OutOfStock,
    Refused,
    Store,
    StoreError,
    types,
)

Json = dict[str, Any]

env = os.environ.get
store = Store(
    env("STORE", "http://127.0.0.1:35303"),
    token=env("CATALOG_STORE_TOKEN"),
    ca=env("STORE_CA"),
    allow_http=env("CATALOG_STORE_ALLOW_HTTP") == "yes",
)
payments = httpx.Client(base_url=env("PROVIDER", "http://127.0.0.1:8001"))
HOLD_SECONDS = int(env("HOLD_SECONDS", "2100"))  # A Stripe checkout lasts at least 30 minutes.
VOUCHERS: dict[str, int] = json.loads(env("VOUCHERS", "{}"))  # What each code takes off, in minor units.
EXTRA_DECIMALS = {"ISK": 2, "UGX": 2, "MGA": -2}  # Stripe has so many more than ISO 4217 and the store, or fewer.
IN_TENS = ("BHD", "JOD", "KWD", "OMR", "TND")  # Of their three decimals, the last must be 0.


class ReviewError(Exception):
    """The store and the provider disagree: a person must decide."""


def checkout(request: Json) -> tuple[int, Json]:
    """The customer presses "Buy". Without a response, the page sends the same again, with the same key."""
    voucher = request.get("voucher") or ""
    if voucher and voucher not in VOUCHERS:
        return 404, {"type": "/problems/no-such-voucher", "detail": "this voucher is unknown: check its code"}
    # Not `unit_cost`, `total` or `discount`: the customer must not choose the price.
    names = "item_number", "sku", "quantity", "max_unit_cost"
    wanted: Any = [{name: line[name] for name in names if name in line} for line in request["lines"]]
    options: Json = {name: request.get(name) for name in ("key", "customer", "replaces")}
    hold = store.holds.create(wanted, seconds=HOLD_SECONDS, discount=VOUCHERS.get(voucher), **options)
    if hold.seconds_left == 0:
        return 409, {"type": "/problems/hold-ended", "detail": "the time is over: check out with a new key"}
    # Everything comes from the hold, because a retry must have the same parameters. Metadata has 500 characters.
    lines = json.dumps(listed_lines(hold))
    metadata = {"order": hold.id, "customer": hold.customer or "", "lines": lines if len(lines) <= 500 else "[]"}
    if hold.discount:
        metadata["discount"] = str(hold.discount)
    expires_at = int(datetime.fromisoformat(hold.time.replace("Z", "+00:00")).timestamp()) + HOLD_SECONDS
    terms = {"amount": provider_amount(hold), "currency": hold.currency, "expires_at": expires_at, "metadata": metadata}
    if terms["amount"] is None or not (payment := provider("", terms, hold.id)):
        store.holds.release(hold.id)
        return 402, {"detail": "the payment provider refuses this payment"}
    shown = {"total": hold.total, "seconds_left": hold.seconds_left, "pay_at": payment["pay_at"]}
    return 201, {"order": hold.id, "payment": payment["id"], **shown}


def listed_lines(hold: types.Hold) -> list[list[int]]:
    """Each line's item, quantity and list price. With a basket, `lines` has discounted units and the parts of kits."""
    if not hold.basket:
        return [[line.item_number, line.quantity, line.unit_cost] for line in hold.lines]
    return [[one.item_number, one.quantity, (one.total + (one.discount or 0)) // one.quantity] for one in hold.basket]


def cancel(request: Json) -> tuple[int, Json]:
    """The customer gives up. If the money has come or still comes, its callback refunds it."""
    cancelled = store.orders.cancel(request["order"], unless_bought=True)
    if request.get("payment"):
        provider(f"/{quote(request['payment'], safe='')}/expire", {})  # Refused unless it is open.
    return 200, {"order": cancelled.id, "cancelled": True}


def paid(request: Json) -> tuple[int, Json]:
    """The provider's callback: late, repeated or forged, so only the payment's present state counts."""
    payment = provider(f"/{quote(request['payment'], safe='')}")
    metadata = payment.get("metadata") or {}
    if "order" not in metadata or metadata.get("reviewed"):
        return 200, {"outcome": "ignored"}
    try:
        return 200, {"outcome": settle(payment, metadata["order"]), "order": metadata["order"]}
    except ReviewError as why:
        sys.stderr.write(f"REVIEW payment {payment['id']}, order {metadata['order']}: {why}\n")
        return 200, {"outcome": "review", "order": metadata["order"], "detail": str(why)}
    except Refused as refusal:
        sys.stderr.write(f"payment {payment['id']} is not settled yet: {refusal}\n")
        return 503, refusal.problem  # The provider calls again.


def settle(payment: Json, id: str) -> str:
    """Gives a payment its goods or its refund. Does only what is still to do."""
    if payment["status"] == "failed":  # It may have been bought while it was pending.
        try:
            store.orders.cancel(id)
        except (CancellationUnclear, CountedSince) as question:  # Only the staff know where the goods are.
            raise ReviewError(f"the payment has failed, so cancel the order by hand: {question}") from None
    if payment["status"] not in ("pending", "paid"):
        return "unpaid"
    if payment["disputed"]:
        raise ReviewError("the customer disputes the payment")
    try:
        order: types.Order | None = store.orders.get(id, read="linearizable")
    except NoSuchOrder:
        order = None if payment["refunded"] else buy(payment, id)
    if order is None and payment["metadata"].get("sold"):
        raise ReviewError("it may have been shipped, but the store has no order")
    if order is None and payment["refunded"]:  # Somebody has paid money back, so the checkout is given up.
        store.orders.cancel(id, unless_bought=True)
    if payment["status"] == "pending":
        if order:
            mark(payment, "placed")
        return "pending"
    if order is None or order.state == "cancelled":
        return refund(payment["id"], payment["amount"], payment["amount"] - payment["refunded"])
    credited = (order.returned_total or 0) + (order.refunded or 0)
    extras = max(payment["amount"] - payment["subtotal"], 0) if credited else 0  # Tax and shipping.
    if not pays_for(payment, order) or (payment["refunded"] - extras) * order.total > credited * payment["subtotal"]:
        raise ReviewError("the order stands, but the money does not match it")
    if order.returned:
        return "returned"  # Perhaps for an exchange: whoever took the units back decides about the money.
    mark(payment, "sold")
    return "sold"  # Ship it, once for each order id.


def mark(payment: Json, name: str) -> None:
    """Notes at the provider what the store has done, because the provider still knows it after a restore."""
    if not payment["metadata"].get(name):
        payments.post(f"/payments/{payment['id']}", json={"metadata": {name: "yes"}}).raise_for_status()


def buy(payment: Json, id: str) -> types.Order | None:
    """Returns the payment's order, or None if the store says that there will be none."""
    # Only an order that the store once had may pass while it is closed. A new one could take a lost order's units.
    lost = True if payment["metadata"].get("sold") or payment["metadata"].get("placed") else None
    try:
        hold = open_hold(payment, id, lost)
        if hold and not pays_for(payment, hold):
            raise ReviewError("the amount is not the total of the hold")
        return store.holds.settle(id, lost=lost)
    except Refused as refusal:
        if refusal.status in (401, 403, 503):  # The token is wrong, or the store is closed.
            raise
        raise ReviewError(f"its sale is paused, or the store has lost it and cannot sell it again: {refusal}") from None


def open_hold(payment: Json, id: str, lost: bool | None) -> types.Hold | None:
    """None if it was bought, cancelled or released. A hold that a restore has lost is made again, under its old id."""
    try:
        return store.holds.get(id, read="linearizable")
    except NoSuchHold as gone:
        if gone.order or gone.cancelled or gone.released:
            return None
    kept = json.loads(payment["metadata"]["lines"])
    lines: Any = [{"item_number": n, "quantity": q, "max_unit_cost": c} for n, q, c in kept]
    customer = payment["metadata"].get("customer") or None
    discount = int(payment["metadata"].get("discount", 0)) or None
    try:
        return store.holds.create(lines, key=id, customer=customer, discount=discount, lost=lost)
    except (AlreadyBought, Cancelled, NoSuchHold):  # Another request was faster.
        return None


def refund(id: str, amount: int, rest: int) -> str:
    """Gives back the rest of all that was paid. A second refund is refused, so the payment tells the result."""
    if rest > 0:
        provider(f"/{id}/refunds", {"amount": rest}, f"refund-{id}-{rest}")
        if provider(f"/{id}").get("refunded") != amount:
            raise ReviewError("the provider refuses the refund")
    return "refunded"


def provider_amount(purchase: types.Hold | types.Order) -> int | None:
    """The total in the provider's unit. None if the provider cannot charge it exactly."""
    extra = EXTRA_DECIMALS.get(purchase.currency or "", 0)
    amount, rest = divmod(purchase.total * 10 ** max(extra, 0), 10 ** max(-extra, 0))
    return None if rest or (purchase.currency in IN_TENS and amount % 10) else int(amount)


def pays_for(payment: Json, purchase: types.Hold | types.Order) -> bool:
    """Compares the subtotal, because the provider may add tax and shipping, or take off a discount."""
    return payment["currency"] in (None, purchase.currency) and bool(payment["subtotal"] == provider_amount(purchase))


def provider(path: str, body: Json | None = None, key: str = "") -> Json:
    """Empty if the provider refuses. Raises without a definite answer: 409 means that the key is in progress."""
    method, headers = "GET" if body is None else "POST", {"Idempotency-Key": key} if key else {}
    response = payments.request(method, f"/payments{path}", json=body, headers=headers)
    return {} if response.status_code in (400, 402, 404, 422) else dict(response.raise_for_status().json())


class Shop(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        try:
            request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            status, body = {"/checkout": checkout, "/paid": paid, "/cancel": cancel}[self.path](request)
        except (StoreError, httpx.HTTPError) as error:
            self.log_error("%s", error)
            status, body = 503, {"detail": "there is no answer yet: send the same again"}
            if isinstance(error, NotOwner) or (isinstance(error, Refused) and error.status not in (401, 403)):
                status, body = error.status, error.problem  # Sold out, closed: the page tells the customer.
            if isinstance(error, OutOfStock) and (error.waiting or error.left + error.held >= error.wanted):
                body.update(type="/problems/in-other-baskets", title="In other baskets")  # They may come back.
        except (KeyError, TypeError, ValueError) as error:
            status, body = 400, {"detail": f"the request is malformed: {error!r}"}
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())


if __name__ == "__main__":
    server = ThreadingHTTPServer(("127.0.0.1", int(env("PORT", "8000"))), Shop)
    print(f"the shop listens at http://127.0.0.1:{server.server_port}", flush=True)
    server.serve_forever()
