"""Sends HTTP requests and reads event streams. The class `Attempts` decides when and where to retry."""

import asyncio
import json
import math
import time
import uuid
from collections.abc import AsyncGenerator, Callable, Mapping
from contextlib import aclosing, suppress
from dataclasses import dataclass
from functools import partial
from typing import Any

import httpx

from .._errors import Refused
from .._hedging import Attempt
from .._races import AsyncRace
from .._refusals import NoSuchItem, NotPermitted, TokenNeeded
from .._results import Entry, Page
from .._retries import Attempts, FrontEnds, Timeouts
from .._wire import (
    DEFAULT_PAGE,
    MAX_PAGE,
    EventParser,
    Json,
    Key,
    as_text,
    checked_key,
    filters_of,
    item_path,
    json_object,
    matches_nothing,
    next_page_size,
    query_string,
)
from .connections import Connections

Outcome = tuple[Attempt, tuple[httpx.Response, bytes] | httpx.RequestError]


@dataclass(frozen=True)
class Transport:
    front_ends: FrontEnds
    connections: Connections
    timeout: float
    attempt_timeout: float

    def __post_init__(self) -> None:
        if not (self.timeout > 0 and self.attempt_timeout > 0):
            raise ValueError("timeout and attempt_timeout must be positive numbers of seconds")

    def _attempts(self, method: str, path: str, key: str | None = None) -> Attempts:
        return Attempts(self.front_ends, (self.timeout, self.attempt_timeout), f"{method} /v1{path}", key)

    def _options(self, attempts: Attempts, attempt: Attempt, path: str, headers: Json, timeouts: Timeouts) -> Json:
        return {
            "url": f"{attempts.url(attempt)}/v1{path}",
            "headers": {**self.connections.headers, "X-Request-Id": attempts.request_id, **headers},
            "follow_redirects": False,
            "extensions": {"timeout": timeouts},
        }

    async def read(self, path: str, query: Mapping[str, Any] | None = None) -> Json:
        """Sends a GET request. Omit `query` for a route that may not accept the parameter `read`."""
        began, catches_up = time.monotonic(), query is not None and self.front_ends.may_lag_delivery()
        filters = {**filters_of(query or {}), **({"read": "linearizable"} if catches_up else {})}
        at_least = int(filters.pop("min_revision", 0))
        result = await self._send(self._attempts("GET", path), "GET", path + query_string(filters), {}, None, at_least)
        if catches_up:
            self.front_ends.caught_up_at = began
        return result

    async def write(
        self, method: str, path: str, body: object = None, key: Key | None = None, *, id: Key | None = None
    ) -> Json:
        """Sends a write, with the idempotency key `key` or a random key.

        For a write that is safe to repeat without a key, `id` identifies the order or hold, and `OutcomeUnknown`
        reports `id` as its key.
        """
        key = checked_key(uuid.uuid4() if key is None else key)
        headers = {"Idempotency-Key": key}
        content = None
        if body is not None:
            headers["Content-Type"] = "application/json"
            text = json.dumps(body, ensure_ascii=False, separators=(",", ":"), allow_nan=False, default=as_text)
            content = text.encode()
        return await self._send(self._attempts(method, path, str(id or key)), method, path, headers, content)

    async def _send(
        self, attempts: Attempts, method: str, path: str, headers: Json, content: bytes | None, at_least: int = 0
    ) -> Json:
        async def exchange(client: httpx.AsyncClient, attempt: Attempt, timeouts: Timeouts) -> Outcome:
            revision = max(at_least, self.front_ends.min_revision() or 0) if method == "GET" else 0
            sent = {**headers, "X-Min-Revision": str(revision)} if revision else headers
            options = self._options(attempts, attempt, path, sent, timeouts)
            try:
                async with self.connections.using(client), client.stream(method, content=content, **options) as reply:
                    return attempt, (reply, await self._body(reply, timeouts))
            except httpx.RequestError as error:
                return attempt, error

        race: AsyncRace[Outcome] = AsyncRace()
        begun: list[Timeouts] = []
        try:
            while True:
                outcome = None
                if attempts.is_due():
                    begun.append(Timeouts(attempts.seconds()))
                    work = partial(exchange, self.connections.client(), attempts.begin(), begun[-1])
                    if self.front_ends.can_hedge:
                        race.start(work)
                    else:
                        outcome = await work()
                if outcome := outcome or await race.next(attempts.pause()):
                    attempt, received = outcome
                    if isinstance(received, httpx.RequestError):
                        attempts.broke(attempt, received)
                    elif (result := attempts.judge(attempt, *received)) is not None:
                        return result
        finally:
            for timeouts in begun:
                timeouts.abandon()
            await race.close()

    async def _body(self, response: httpx.Response, timeouts: Timeouts) -> bytes:
        chunks = []
        async for chunk in response.aiter_bytes():
            timeouts.check()
            chunks.append(chunk)
        return b"".join(chunks)

    async def without_prefix(self, item: int | str) -> int | str:
        """Turns `sku:X` into the SKU `X`, but only if the store says that no item has the SKU `sku:X` itself."""
        if not (isinstance(item, str) and item.startswith("sku:")):
            return item
        try:
            with suppress(NotPermitted, TokenNeeded):
                await self.read(item_path(item), {"read": "linearizable"})
        except NoSuchItem:
            return item.removeprefix("sku:")
        return item

    async def _resolved(self, query: Mapping[str, Any]) -> Json:
        """Replaces a SKU in the filter `item` with the item's number, because the server accepts only numbers.

        A string of digits that matches no SKU is used as an item number.
        """
        filters = filters_of(query)
        if isinstance(sku := filters.get("item"), str):
            path = item_path(await self.without_prefix(sku))
            try:
                filters["item"] = (await self.read(path, {"read": "linearizable"}))["item_number"]
            except NoSuchItem:
                if not sku.isdecimal():
                    raise
        return filters

    async def page(self, path: str, field: str, query: Mapping[str, Any], kind: Callable[[Any], Entry]) -> Page[Entry]:
        """Returns the first page that has entries.

        A filter can make the server return empty pages, which are skipped.
        """
        async with aclosing(self.pages(path, query)) as pages:
            async for page in pages:
                if page[field]:
                    return Page(list(map(kind, page[field])), str(page["next"]) if _has_more(page) else None)
        return Page([], None)

    async def pages(
        self, path: str, query: Mapping[str, Any], grow_after: float = math.inf, most: int = MAX_PAGE
    ) -> AsyncGenerator[Json, None]:
        """Yields each page. After `grow_after` pages it asks for larger ones, unless the caller has given a `limit`."""
        query = await self._resolved(query)
        small_pages_left = math.inf if "limit" in query else grow_after
        while not matches_nothing(query):
            began = time.monotonic()
            page = await self.read(path, query)
            seconds = time.monotonic() - began
            yield page
            if not _has_more(page):
                return
            query = {**query, "after": page["next"]}
            small_pages_left -= 1
            # A page that only reports progress says nothing about the link.
            if small_pages_left <= 0 and page.get("percent", 100) == 100:
                query["limit"] = next_page_size(query.get("limit", DEFAULT_PAGE), seconds, self.attempt_timeout, most)

    async def events(self, path: str, query: Mapping[str, Any], wanted: str) -> AsyncGenerator[Json, None]:
        """Yields the data of each server-sent event named `wanted`, exactly once.

        After a failure, the stream resumes at any working front end.
        """
        filters = await self._resolved(query)
        # A stream needs no `min_revision`, because it eventually delivers every revision.
        attempts, path = self._attempts("GET", path), path + query_string({**filters, "min_revision": None})
        headers = {"Accept": "text/event-stream"}
        while True:
            client, attempt = self.connections.client(), attempts.begin()
            timeouts, is_judged = Timeouts(attempts.seconds_to_open()), False
            options = self._options(attempts, attempt, path, headers, timeouts)
            try:
                async with client.stream("GET", **options) as response:
                    if response.status_code != 200:
                        is_judged = attempts.judge(attempt, response, await self._body(response, timeouts)) is None
                    else:
                        timeouts.follow(attempts.seconds())
                        parser, heard = EventParser(), time.monotonic()
                        async for chunk in response.aiter_bytes():
                            for event in parser.feed(chunk):
                                if event.get("event") == wanted:
                                    data = json.loads(event["data"])
                                    self.front_ends.saw(data.get("revision", 0))
                                    yield data
                                _raise_if_lost(event)
                                if "id" in event:
                                    headers["Last-Event-ID"] = event["id"]
                                heard = time.monotonic()
                                attempts.restart()
                            # Only real events count as progress. A front end that cannot reach the replicas still sends
                            # SSE comments.
                            if time.monotonic() - heard > self.attempt_timeout:
                                break
                if not is_judged:
                    attempts.failed(attempt, "the stream has ended or stalled", did_nothing=True)
            except httpx.RequestError as error:
                attempts.broke(attempt, error)
            await asyncio.sleep(attempts.pause())


def _has_more(page: Json) -> bool:
    return bool(page.get("more", page["next"] is not None))


def _raise_if_lost(event: Mapping[str, str]) -> None:
    if event.get("event") == "problem":
        raise Refused.of(json.loads(event["data"]))
    if event.get("event") == "compacted":
        detail = "changes since this revision are no longer kept: read the items again, then watch"
        problem = {"type": "/problems/compacted", "title": "Compacted", "status": 410, "detail": detail}
        raise Refused.of({**problem, **(json_object(event["data"]) or {})})
