"""The client class, which has one attribute for each resource of the API."""

import copy
import os
from collections.abc import Sequence
from dataclasses import replace
from typing import Any

import httpx
from typing_extensions import Self

from .._cleartext import refuse_cleartext
from .._retries import FrontEnds
from .._wire import Key
from . import resources
from .connections import Connections
from .transport import Transport
from .webhooks import Webhooks


class AsyncStore:
    """A client for one store: create a single instance and share it.

    `urls` are the URLs of the front ends. `ca` is the certificate file of the store's certificate authority, needed if
    the system does not trust that authority. `timeout` limits a whole call including retries, and `attempt_timeout`
    limits each attempt, in seconds. After `hedge_after` seconds without a response, a call also sends the request to
    the next front end; `math.inf` disables these parallel requests. If you pass an `http_client`, the library uses it
    unchanged and never closes it.

    With a `token`, a URL must be `https://` or on this machine. `allow_http=True` lets the token cross a network
    unencrypted.
    """

    def __init__(
        self,
        urls: str | Sequence[str],
        *,
        token: str | None = None,
        ca: str | os.PathLike[str] | None = None,
        allow_http: bool = False,
        timeout: float = 20,
        attempt_timeout: float = 6,
        hedge_after: float = 0.25,
        http_client: httpx.AsyncClient | None = None,
    ) -> None:
        front_ends = FrontEnds(urls, hedge_after)
        connections = Connections(token, ca, http_client)
        # Only True permits it, because the text "false" from an environment variable is truthy.
        if token and allow_http is not True:
            refuse_cleartext(front_ends.urls, uses_proxy_variables=http_client is not None and http_client.trust_env)
        self._use(Transport(front_ends, connections, timeout, attempt_timeout))

    def with_timeout(self, seconds: float) -> Self:
        """Returns a copy of this client with a different `timeout`. Both clients share their connections."""
        other = copy.copy(self)
        other._use(replace(self._http, timeout=seconds))
        return other

    def _use(self, transport: Transport) -> None:
        self._http = transport
        self.items = resources.Items(self._http)
        self.stock = resources.Stock(self._http)
        self.orders = resources.Orders(self._http)
        self.channels = resources.Channels(self._http)
        self.holds = resources.Holds(self._http)
        self.journal = resources.Journal(self._http)
        self.sales = resources.Sales(self._http)
        self.locations = resources.Locations(self._http)
        self.shop = resources.Shop(self._http)
        self.customers = resources.Customers(self._http)
        self.webhooks = Webhooks(self._http)

    async def request(self, method: str, path: str, body: object = None, *, key: Key | None = None) -> dict[str, Any]:
        """Calls any `/v1` route, such as `/v1/cluster`, with the same retries and errors as the other methods."""
        if not path.startswith("/v1/"):
            raise ValueError(f"the path must begin with /v1/, and is {path!r}")
        method, path = method.upper(), path.removeprefix("/v1")
        return await (self._http.read(path) if method == "GET" else self._http.write(method, path, body, key))

    async def close(self) -> None:
        """Closes the connections. A later call opens new ones."""
        await self._http.connections.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()
