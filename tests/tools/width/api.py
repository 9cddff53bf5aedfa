"""The HTTP API, through plain httpx."""

import math
import time
import uuid
from collections.abc import Iterator
from typing import Any

import httpx

Json = dict[str, Any]
BATCH = 1000


class Api:
    """Repeats a request while the store is overloaded, or builds its indexes."""

    def __init__(self, url: str) -> None:
        self.url = url
        self._client = httpx.Client(base_url=url, timeout=None, trust_env=False)
        self._answered_at = -math.inf

    def close(self) -> None:
        self._client.close()

    def keep_connected(self) -> None:
        """Opens a connection if the last one may have expired, so that the next request is timed without that."""
        if time.monotonic() > self._answered_at + 1:
            self.request("GET", "/livez")

    def request(self, method: str, path: str, **options: Any) -> httpx.Response:
        if method != "GET":
            options["headers"] = {"Idempotency-Key": options.pop("key", None) or str(uuid.uuid4())}
        response = self._client.request(method, path, **options)
        while response.status_code in (429, 503):
            time.sleep(0.1)
            response = self._client.request(method, path, **options)
        if not response.is_success:
            raise RuntimeError(f"{method} {path}: {response.status_code} {response.text[:300]}")
        self._answered_at = time.monotonic()
        return response

    def get(self, path: str, **query: Any) -> Any:
        return self.request("GET", path, params=query).json()

    def latest(self, path: str, **query: Any) -> Any:
        return self.get(path, read="linearizable", **query)

    def send(self, method: str, path: str, body: Json | None = None, key: str | None = None) -> Any:
        return self.request(method, path, json=body, key=key).json()

    def download(self, path: str, **query: Any) -> bytes:
        return self.request("GET", path, params=query).content

    def entries(self, path: str, field: str, **query: Any) -> Iterator[Json]:
        while True:
            page = self.get(path, limit=BATCH, **query)
            yield from page[field]
            if not page.get("more", page["next"] is not None):
                return
            query["after"] = page["next"]

    def count(self, path: str, field: str, **query: Any) -> int:
        return sum(1 for _ in self.entries(path, field, **query))

    def put_items(self, rows: list[Json]) -> None:
        for first in range(0, len(rows), BATCH):
            self.send("POST", "/v1/items:batch", {"existing": "update", "items": rows[first : first + BATCH]})

    def place_orders(self, orders: list[Json]) -> Iterator[Json]:
        for first in range(0, len(orders), BATCH):
            for result in self.send("POST", "/v1/orders:batch", {"orders": orders[first : first + BATCH]})["orders"]:
                if result["status"] != 201:
                    raise RuntimeError(f"an order was refused: {result}")
                yield result["order"]
