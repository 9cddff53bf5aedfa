"""Sends requests and follows streams, as `Attempts` decides."""

import asyncio
import json
import os
import re
import ssl
import time
import uuid
from collections.abc import AsyncGenerator, Mapping
from typing import Any

import httpx

from .._errors import Refused
from .._retries import Attempts, FrontEnds, Timeouts
from .._wire import EventParser, Json, checked_key, json_object, query_string


class Transport:
    def __init__(self, front_ends: FrontEnds, token: str | None, ca: str | os.PathLike[str] | None) -> None:
        self._front_ends = front_ends
        self._headers = {"User-Agent": "catalog-store-python"}
        if token:
            # Checked here because the error of httpx would quote it.
            if not re.fullmatch(r"[!-~]+", token.strip()):
                raise ValueError("the token has characters that no token has")
            self._headers["Authorization"] = f"Bearer {token.strip()}"
        self._tls = ssl.create_default_context(cafile=ca)
        self._pool: tuple[object, httpx.AsyncClient] | None = None

    def _client(self) -> httpx.AsyncClient:
        # Connections that were inherited are still their owner's: using them would mix up responses.
        owner = (os.getpid(), asyncio.get_running_loop())
        pool = self._pool
        if pool is None or pool[0] != owner:
            limits = httpx.Limits(max_connections=None, max_keepalive_connections=32)
            client = httpx.AsyncClient(headers=self._headers, verify=self._tls, limits=limits, trust_env=False)
            pool = self._pool = (owner, client)
        return pool[1]

    async def close(self) -> None:
        client, self._pool = self._client(), None
        await client.aclose()

    async def read(self, path: str, query: Mapping[str, Any] | None = None) -> Json:
        revision = self._front_ends.min_revision()
        headers = {} if revision is None else {"X-Min-Revision": str(revision)}
        attempts = Attempts(self._front_ends, f"GET /v1{path}")
        return await self._send(attempts, "GET", path + query_string(query or {}), headers, None)

    async def write(
        self, method: str, path: str, body: object = None, key: str | None = None, *, id: str | None = None
    ) -> Json:
        """`id` names the order or hold of a write that is safe to repeat without a key."""
        key = str(uuid.uuid4()) if key is None else checked_key(key)
        headers = {"Idempotency-Key": key}
        content = None
        if body is not None:
            headers["Content-Type"] = "application/json"
            content = json.dumps(body, ensure_ascii=False, separators=(",", ":"), allow_nan=False).encode()
        attempts = Attempts(self._front_ends, f"{method} /v1{path}", id or key)
        return await self._send(attempts, method, path, headers, content)

    async def _send(self, attempts: Attempts, method: str, path: str, headers: Json, content: bytes | None) -> Json:
        while True:
            url, timeouts = f"{attempts.url}/v1{path}", Timeouts(attempts.seconds())
            try:
                async with self._client().stream(
                    method, url, headers=headers, content=content, extensions={"timeout": timeouts}
                ) as response:
                    body = await self._body(response, timeouts)
                result = attempts.judge(response, body)
            except httpx.RequestError as error:
                result = attempts.broke(error)
            if isinstance(result, dict):
                return result
            await asyncio.sleep(result)

    async def _body(self, response: httpx.Response, timeouts: Timeouts) -> bytes:
        chunks = []
        async for chunk in response.aiter_bytes():
            timeouts.check()
            chunks.append(chunk)
        return b"".join(chunks)

    async def pages(self, path: str, query: Mapping[str, Any]) -> AsyncGenerator[Json, None]:
        while True:
            page = await self.read(path, query)
            yield page
            if not page.get("more", page["next"] is not None):
                return
            query = {**query, "after": page["next"]}

    async def events(self, path: str, query: Mapping[str, Any], wanted: str) -> AsyncGenerator[Json, None]:
        """The data of the events named `wanted`, each once, from whichever front end works."""
        attempts = Attempts(self._front_ends, f"GET /v1{path}")
        headers = {"Accept": "text/event-stream"}
        silence = self._front_ends.attempt_timeout
        while True:
            url = f"{attempts.url}/v1{path}{query_string(query)}"
            try:
                async with self._client().stream("GET", url, headers=headers, timeout=attempts.seconds()) as response:
                    pause: Json | float = {}
                    if response.status_code != 200:
                        pause = attempts.judge(response, await self._body(response, Timeouts(attempts.seconds())))
                    else:
                        parser, heard = EventParser(), time.monotonic()
                        async for chunk in response.aiter_bytes():
                            for event in parser.feed(chunk):
                                if event.get("event") == wanted:
                                    yield json.loads(event["data"])
                                _raise_if_lost(event)
                                if "id" in event:
                                    headers["Last-Event-ID"] = event["id"]
                                heard = time.monotonic()
                                attempts.restart()
                            # A front end without replicas sends comments in place of its bookmarks.
                            if time.monotonic() - heard > silence:
                                break
                if isinstance(pause, dict):
                    pause = attempts.failed("the stream has ended or stalled", did_nothing=True)
            except httpx.RequestError as error:
                pause = attempts.broke(error)
            await asyncio.sleep(pause)


def _raise_if_lost(event: Mapping[str, str]) -> None:
    if event.get("event") == "problem":
        raise Refused.of(json.loads(event["data"]))
    if event.get("event") == "compacted":
        detail = "changes since this revision are no longer kept: read the items again, then watch"
        problem = {"type": "/problems/compacted", "title": "Compacted", "status": 410, "detail": detail}
        raise Refused.of({**problem, **(json_object(event["data"]) or {})})
