"""What the connector's single cases share. Each has its own marketplace, items and state."""

import os
import unittest
import uuid
from pathlib import Path
from typing import Any

import connector
import httpx
from mock_marketplace import Marketplace

import cluster
from catalog_store import Store

NO_PROBLEMS = connector.Problems({}, {}, {})


class ConnectorCase(unittest.TestCase):
    def setUp(self) -> None:
        self.name = uuid.uuid4().hex[:8]
        self.path = Path(os.environ["STORE_RUN_DIR"], f"{self.name}.json")
        self.market = Marketplace(prefix=f"{self.name}/")
        # The method of each call by its request id, so that the library's retries do not count.
        self.requests: dict[str, str] = {}
        client = httpx.Client(event_hooks={"request": [self._note]}, trust_env=False)
        self.addCleanup(client.close)
        self.store = Store(cluster.URLS, timeout=cluster.TIMEOUT, http_client=client)
        self.store.shop.update(shipments=True)

    def _note(self, request: httpx.Request) -> None:
        self.requests[request.headers["X-Request-Id"]] = request.method

    def listing(self) -> str:
        sku = f"{self.name}-{len(self.market.skus)}"
        self.market.list_product(sku)
        return sku

    def item(self, quantity: int = 10, sku: str | None = None, **fields: Any) -> str:
        sku = sku or self.listing()
        self.store.items.create(sku=sku, title=sku, topic="Gifts", cost=9, quantity=quantity, **fields)
        return sku

    def sync(self) -> connector.Problems:
        self.requests.clear()
        self.market.calls.clear()
        return connector.sync(self.store, self.market, self.path)

    def assert_offered(self, quantities: dict[str, int]) -> None:
        self.assertEqual({sku: self.market.offered[sku] for sku in quantities}, quantities)

    def assert_syncs_to(self, quantities: dict[str, int]) -> None:
        self.assertEqual(self.sync(), NO_PROBLEMS)
        self.assert_offered(quantities)
