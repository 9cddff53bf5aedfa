"""Runs shop.py for each test, with a new store and a payment provider in memory."""

import json
import threading
from collections.abc import Iterator
from http.server import ThreadingHTTPServer
from pathlib import Path
from typing import Any

import httpx
import pytest
import shop

from catalog_store import Store
from catalog_store.testing import DevStore

Json = dict[str, Any]


@pytest.fixture
def dev_store_options() -> Json:
    return {"items": Path(__file__).with_name("products.csv"), "currency": "EUR", "tokens": {"shop": "buy,price"}}


@pytest.fixture
def payments(monkeypatch: pytest.MonkeyPatch) -> dict[str, Json]:
    """The provider's payments by their ids. To pay one, set its `status` to `paid`."""
    payments: dict[str, Json] = {}

    def serve(request: httpx.Request) -> httpx.Response:
        body = json.loads(request.content or "{}")
        match request.method, request.url.path.split("/")[2:]:
            case "POST", []:
                id = f"payment-{request.headers['Idempotency-Key']}"
                new = {"id": id, "pay_at": f"/pay/{id}", "status": "open", "refunded": 0, "disputed": False}
                payments.setdefault(id, {**body, **new, "subtotal": body["amount"]})
            case "POST", [id]:
                payments[id]["metadata"].update(body["metadata"])
            case "POST", [id, "refunds"]:
                payments[id]["refunded"] += body["amount"]
            case "GET", [id]:
                pass
            case _:
                raise NotImplementedError(request.url)
        return httpx.Response(200, json=payments[id])

    provider = httpx.Client(base_url="http://provider", transport=httpx.MockTransport(serve))
    monkeypatch.setattr(shop, "payments", provider)
    return payments


@pytest.fixture
def browser(dev_store: DevStore, payments: dict[str, Json], monkeypatch: pytest.MonkeyPatch) -> Iterator[httpx.Client]:
    """A client of the shop."""
    with Store(dev_store.url, token=dev_store.tokens["shop"]) as store:
        monkeypatch.setattr(shop, "store", store)
        monkeypatch.setattr(shop, "VOUCHERS", {"WELCOME": 200})
        with ThreadingHTTPServer(("127.0.0.1", 0), shop.Shop) as server:
            threading.Thread(target=server.serve_forever, args=(0.01,)).start()
            url = f"http://127.0.0.1:{server.server_port}"
            with httpx.Client(base_url=url, timeout=60, trust_env=False) as client:
                yield client
            server.shutdown()
