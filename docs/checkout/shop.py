"""A shop's server: it holds units while a customer pays, and sells them when the payment is there."""

import json
import os
import time
from http.client import HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.error import HTTPError
from urllib.parse import quote
from urllib.request import Request, urlopen

STORE = os.environ.get("STORE", "http://127.0.0.1:35303")
TOKEN = os.environ.get("CATALOG_STORE_TOKEN")
PROVIDER = os.environ.get("PROVIDER", "http://127.0.0.1:8001")
PORT = int(os.environ.get("PORT", "8000"))
HOLD_SECONDS = int(os.environ.get("HOLD_SECONDS", "600"))
# The store answers within 5 s. After PATIENCE, whoever asked this server has to ask again.
TIMEOUT, PATIENCE, PAUSE = 6, 10, 0.5


def checkout(asked):
    """The customer presses "Buy". Without an answer, the page sends the same again, with the same key."""
    wanted = {"lines": asked["lines"], "customer": asked["customer"], "seconds": HOLD_SECONDS}
    status, hold = ask("POST", f"{STORE}/v1/holds", wanted, asked["key"])
    if status != 201:
        return status, hold  # Sold out, another price, a limit: the page tells the customer.
    status, payment = ask("PUT", f"{PROVIDER}/payments/{hold['id']}", {"amount": hold["total"]})
    if status != 200:
        ask("DELETE", f"{STORE}/v1/holds/{hold['id']}")
        return 402, {"detail": "the payment provider refuses this payment"}
    return 201, {
        "order": hold["id"],
        "total": hold["total"],
        "seconds_left": hold["seconds_left"],
        "pay_at": payment["pay_at"],
    }


def paid(asked):
    """The provider calls this after a payment: late, three times, or twice at once."""
    order = quote(asked["payment"], safe="")
    # Anybody can send a callback, so only the provider's own word counts.
    status, payment = ask("GET", f"{PROVIDER}/payments/{order}")
    if status != 200 or payment["status"] != "paid":
        return 200, {"detail": "there is nothing to do"}
    status, bought = ask("POST", f"{STORE}/v1/holds/{order}/order", {})
    if status != 201 or is_taken_back(bought):
        return cancel({"order": asked["payment"]})
    return 200, bought


def cancel(asked):
    """The customer gives up, or nobody knows whether it was bought. `order` is the id, or the key of the checkout."""
    order = quote(asked["order"], safe="")
    status, cancelled = ask("POST", f"{STORE}/v1/orders/{order}/cancel", {})
    if status != 200:
        return status, cancelled
    # Only now: after this no request that is still on its way can make an order of it.
    status, _ = ask("POST", f"{PROVIDER}/payments/{cancelled['id']}/refund", {})
    if status not in (200, 404):
        return 502, {"detail": "the payment provider refuses the refund"}
    return 200, {"order": cancelled["id"], "cancelled": True}


def is_taken_back(order):
    """Whether nothing is left of an order."""
    bought, returned = (sum(line["quantity"] for line in order.get(name, [])) for name in ("lines", "returned"))
    return bought == returned


class NoAnswer(Exception):
    """It may have happened, or may still happen: the same request must be sent again."""


def ask(method, url, body=None, key=None):
    """Sends a request until the answer is final. Each of them has the same effect if it is sent twice."""
    headers = {"Content-Type": "application/json"}
    if key:
        headers["Idempotency-Key"] = key
    if TOKEN and url.startswith(f"{STORE}/"):
        headers["Authorization"] = f"Bearer {TOKEN}"
    data = None if body is None else json.dumps(body).encode()
    give_up = time.monotonic() + PATIENCE
    while True:
        try:
            with urlopen(Request(url, data, headers, method=method), timeout=TIMEOUT) as answer:
                status, text = answer.status, answer.read()
        except HTTPError as refusal:
            status, text = refusal.code, refusal.read()
        except (OSError, HTTPException):
            status, text = 503, b""
        if status < 500 and status not in (401, 403, 408, 429):
            return status, json.loads(text or b"null")
        if time.monotonic() > give_up:
            raise NoAnswer
        time.sleep(PAUSE)


class Shop(BaseHTTPRequestHandler):
    """Answers the page and the provider."""

    routes = {"/checkout": checkout, "/paid": paid, "/cancel": cancel}

    def do_POST(self):
        try:
            asked = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            status, answer = self.routes[self.path](asked)
        except NoAnswer:
            status, answer = 503, {"detail": "there is no answer yet: send the same again"}
        except (KeyError, TypeError, ValueError) as error:
            status, answer = 400, {"detail": f"the request is malformed: {error!r}"}
        text = json.dumps(answer).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)


if __name__ == "__main__":
    server = ThreadingHTTPServer(("127.0.0.1", PORT), Shop)
    print(f"the shop listens at http://127.0.0.1:{server.server_port}", flush=True)
    server.serve_forever()
