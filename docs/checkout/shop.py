"""A shop's server: it holds units while a customer pays, and moves money only on a definite answer."""

import json
import os
import ssl
import sys
import time
from datetime import datetime
from http.client import HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.error import HTTPError
from urllib.parse import quote
from urllib.request import Request, urlopen

STORE = os.environ.get("STORE", "http://127.0.0.1:35303")
TOKEN = os.environ.get("CATALOG_STORE_TOKEN")
PROVIDER = os.environ.get("PROVIDER", "http://127.0.0.1:8001")
PORT = int(os.environ.get("PORT", "8000"))
HOLD_SECONDS = int(os.environ.get("HOLD_SECONDS", "2100"))  # A Stripe checkout lasts at least 30 minutes.
MAX_METADATA = 500  # Stripe's limit for one value.
TIMEOUT, PAUSES = 6, (0, 0.1, 0.3, 0.9)  # The store responds within 5 s.
TLS = ssl.create_default_context()
if "STORE_CA" in os.environ:
    TLS.load_verify_locations(os.environ["STORE_CA"])  # In addition to the system's, which the provider needs.

Json = dict[str, Any]
Response = tuple[int, Json]


class RetryError(Exception):
    """There is no definite answer yet: the caller must send the same request again."""


class ReviewError(Exception):
    """The store and the provider disagree: a person must decide."""


def checkout(request: Json) -> Response:
    """The customer presses "Buy". Without a response, the page sends the same again, with the same key."""
    wanted: Json = {name: request[name] for name in ("lines", "customer", "replaces") if name in request}
    status, hold = store("POST", "/holds", {**wanted, "seconds": HOLD_SECONDS}, given(request["key"]))
    is_short = hold.get("type") == "/problems/out-of-stock"
    if is_short and (hold["waiting"] or hold["left"] + hold["held"] >= hold["wanted"]):
        return 409, {**hold, "type": "/problems/in-other-baskets", "title": "In other baskets"}  # They may come back.
    if status != 201:
        return status, hold  # Sold out, another price, a limit: the page tells the customer.
    if hold["seconds_left"] == 0:
        return 409, {"type": "/problems/hold-ended", "detail": "the time is over: check out with a new key"}
    # Everything comes from the hold, because a retry must have the same parameters.
    began = datetime.fromisoformat(hold["time"].replace("Z", "+00:00"))
    lines = json.dumps([[line["item_number"], line["quantity"], line["unit_cost"]] for line in hold["lines"]])
    kept = lines if len(lines) <= MAX_METADATA else "[]"
    metadata = {"order": hold["id"], "customer": hold.get("customer", ""), "lines": kept}
    terms = {"amount": hold["total"], "expires_at": int(began.timestamp()) + HOLD_SECONDS, "metadata": metadata}
    status, payment = provider("POST", "/payments", terms, hold["id"])
    if status >= 300:
        store("DELETE", f"/holds/{hold['id']}")
        return 402, {"detail": "the payment provider refuses this payment"}
    shown = {"total": hold["total"], "seconds_left": hold["seconds_left"], "pay_at": payment["pay_at"]}
    return 201, {"order": hold["id"], "payment": payment["id"], **shown}


def cancel(request: Json) -> Response:
    """The customer gives up. If the money has come or still comes, its callback refunds it."""
    order = quote(given(request["order"]), safe="")
    status, cancelled = store("POST", f"/orders/{order}/cancel", {"unless_bought": True})
    if status != 200:
        return status, cancelled
    if request.get("payment"):
        provider("POST", f"/payments/{quote(request['payment'], safe='')}/expire", {})  # Refused unless it is open.
    return 200, {"order": cancelled["id"], "cancelled": True}


def paid(request: Json) -> Response:
    """The provider's callback: late, repeated or forged, so only the payment's present state counts."""
    response = provider("GET", f"/payments/{quote(given(request['payment']), safe='')}")
    payment = {} if response[0] == 404 else must(response)
    metadata = payment.get("metadata") or {}
    if "order" not in metadata or metadata.get("reviewed"):
        return 200, {"outcome": "ignored"}
    try:
        return 200, {"outcome": settle(payment), "order": metadata["order"]}
    except ReviewError as why:
        sys.stderr.write(f"REVIEW payment {payment['id']}, order {metadata['order']}: {why}\n")
        return 200, {"outcome": "review", "order": metadata["order"], "detail": str(why)}


def settle(payment: Json) -> str:
    """Gives a payment its goods or its refund. Does only what is still to do."""
    path = f"/orders/{payment['metadata']['order']}"
    if payment["status"] == "failed":  # It may have been bought while it was pending.
        must(store("POST", f"{path}/cancel", {}))
    if payment["status"] not in ("pending", "paid"):
        return "unpaid"
    response = store("GET", f"{path}?read=linearizable")
    order = buy(payment) if response[0] == 404 else must(response)
    if payment["status"] == "pending":
        return "pending"
    if order is None or order.get("state") == "cancelled":
        return refund(payment)
    costs = {line["item_number"]: line["unit_cost"] for line in order["lines"]}
    returned = sum(costs[line["item_number"]] * line["quantity"] for line in order.get("returned", []))
    if payment["amount"] != order["total"] or payment["refunded"] > returned:
        raise ReviewError("the order stands, but the money does not match it")
    if order.get("returned"):
        return "returned"  # Perhaps for an exchange: whoever took the units back decides about the money.
    if not payment["metadata"].get("sold"):  # The provider still knows this after the store is restored.
        must(provider("POST", f"/payments/{payment['id']}", {"metadata": {"sold": "yes"}}))
    return "sold"  # Ship it, once for each order id.


def buy(payment: Json) -> Json | None:
    """Returns the payment's order, or None once it is certain that there will be none."""
    metadata = payment["metadata"]
    path = f"/holds/{metadata['order']}"
    if not payment["refunded"]:
        status, hold = store("GET", f"{path}?read=linearizable")
        if status == 404 and is_unknown(hold):  # After a restore: hold it again, under the same id.
            lines = [{"item_number": n, "quantity": q, "max_unit_cost": c} for n, q, c in json.loads(metadata["lines"])]
            customer = {"customer": metadata["customer"]} if metadata.get("customer") else {}
            status, hold = store("POST", "/holds", {"lines": lines, **customer}, metadata["order"])
        if status < 300 and hold["total"] != payment["amount"]:
            raise ReviewError("the amount is not the total of the hold")
        status, order = store("POST", f"{path}/order", {})
        if status == 201:
            return order
        if is_unknown(order):
            raise ReviewError(f"the store has no record of it, and cannot sell it again: {hold.get('detail')}")
    if metadata.get("sold"):
        raise ReviewError("it may have been shipped, but the store has no order")
    # After this, no request that is still on its way can buy it.
    must(store("POST", f"/orders/{metadata['order']}/cancel", {"unless_bought": True}))
    return None


def is_unknown(problem: Json) -> bool:
    """Whether a refusal leaves open what became of a hold."""
    return not any(problem.get(member) for member in ("order", "cancelled", "released", "item_number"))


def refund(payment: Json) -> str:
    """Gives back what is left. A second refund is refused, so the payment tells whether it has worked."""
    path, rest = f"/payments/{payment['id']}", payment["amount"] - payment["refunded"]
    if rest > 0:
        provider("POST", f"{path}/refunds", {"amount": rest}, f"refund-{payment['id']}-{rest}")
        if must(provider("GET", path))["refunded"] < payment["amount"]:
            raise ReviewError("the provider refuses the refund")
    return "refunded"


def store(method: str, path: str, body: Json | None = None, key: str = "") -> Response:
    headers = {"Idempotency-Key": key, "Authorization": f"Bearer {TOKEN}" if TOKEN else ""}
    return send(method, f"{STORE}/v1{path}", body, headers, (401, 403, 408, 429))


def provider(method: str, path: str, body: Json | None = None, key: str = "") -> Response:
    # Here 409 means that a request with this key is still in progress.
    return send(method, PROVIDER + path, body, {"Idempotency-Key": key}, (401, 403, 408, 409, 429))


def send(method: str, url: str, body: Json | None, headers: dict[str, str], retried: tuple[int, ...]) -> Response:
    """Retries until the response is final. Every request here has the same effect if it is sent twice."""
    headers = {"Content-Type": "application/json", **{name: value for name, value in headers.items() if value}}
    request = Request(url, None if body is None else json.dumps(body).encode(), headers, method=method)
    for pause in PAUSES:
        time.sleep(pause)
        try:
            try:
                response = urlopen(request, timeout=TIMEOUT, context=TLS)
            except HTTPError as refusal:
                response = refusal
            with response:
                if response.status < 500 and response.status not in retried:
                    return response.status, json.loads(response.read() or b"{}")
                why = f"status {response.status}"
        except (OSError, HTTPException, json.JSONDecodeError) as error:
            why = str(error)
    raise RetryError(f"{method} {url}: {why}")


def must(response: Response) -> Json:
    if response[0] >= 300:
        raise RetryError(response[1])
    return response[1]


def given(text: object) -> str:
    if not isinstance(text, str) or not text:
        raise ValueError("an id or key is missing")
    return text


class Shop(BaseHTTPRequestHandler):
    """Serves the page and the provider."""

    def do_POST(self) -> None:
        try:
            request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            status, body = {"/checkout": checkout, "/paid": paid, "/cancel": cancel}[self.path](request)
        except RetryError as why:
            self.log_error("%s", why)
            status, body = 503, {"detail": "there is no answer yet: send the same again"}
        except (KeyError, TypeError, ValueError) as error:
            status, body = 400, {"detail": f"the request is malformed: {error!r}"}
        text = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)


if __name__ == "__main__":
    server = ThreadingHTTPServer(("127.0.0.1", PORT), Shop)
    print(f"the shop listens at http://127.0.0.1:{server.server_port}", flush=True)
    server.serve_forever()
