"""Manages the httpx client, and the headers that every request carries."""

import asyncio
import os
import re
import ssl
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import httpx


class Connections:
    def __init__(self, token: str | None, ca: str | os.PathLike[str] | None, own: httpx.AsyncClient | None) -> None:
        self.headers = {"User-Agent": "catalog-store-python"}
        if token:
            # Validate the token here, because the error from httpx for an invalid header would reveal the token.
            if not re.fullmatch(r"[!-~]+", token.strip()):
                raise ValueError("the token has invalid characters: pass it as it was issued, without spaces")
            self.headers["Authorization"] = f"Bearer {token.strip()}"
        if own is not None and (ca or not isinstance(own, httpx.AsyncClient)):
            raise TypeError("http_client must be an httpx.AsyncClient, and its `verify` takes the place of `ca`")
        self._own, self._tls = own, ssl.create_default_context(cafile=ca)
        self._pool: tuple[object, httpx.AsyncClient] | None = None
        self._in_use: list[httpx.AsyncClient] = []
        self._to_close: dict[httpx.AsyncClient, bool] = {}

    def client(self) -> httpx.AsyncClient:
        if self._own is not None:
            return self._own
        # Never reuse the connections of another process (after `fork`) or event loop: responses would get mixed up.
        owner = (os.getpid(), asyncio.get_running_loop())
        pool = self._pool
        if pool is None or pool[0] != owner:
            limits = httpx.Limits(max_connections=None, max_keepalive_connections=32)
            pool = self._pool = (owner, httpx.AsyncClient(verify=self._tls, limits=limits, trust_env=False))
        return pool[1]

    @asynccontextmanager
    async def using(self, client: httpx.AsyncClient) -> AsyncIterator[None]:
        """Delays closing `client` until the block ends.

        Otherwise an abandoned attempt could read from a file descriptor that has been closed and reused.
        """
        self._in_use.append(client)
        try:
            yield
        finally:
            self._in_use.remove(client)
            await self._close_if_due(client)

    async def close(self) -> None:
        client, self._pool = self.client(), None
        if client is not self._own:
            self._to_close[client] = True
            await self._close_if_due(client)

    async def _close_if_due(self, client: httpx.AsyncClient) -> None:
        if client not in self._in_use and self._to_close.pop(client, False):
            await client.aclose()
