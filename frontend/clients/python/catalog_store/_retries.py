"""Decides where each attempt goes, how long it may take, and what its result means. No I/O."""

import logging
import random
import re
import time
import uuid
from collections.abc import Sequence
from typing import Any

import httpx

from ._errors import OutcomeUnknown, Refused, StoreError, Unavailable
from ._wire import Json, json_object

log = logging.getLogger("catalog_store")

# Front ends show every write within a second. After a wipe, an older revision would fail all reads, so it is dropped.
SESSION_SECONDS = 5
FIRST_PAUSE, LONGEST_PAUSE = 0.05, 1.0
NEVER_SENT = (httpx.ConnectError, httpx.ConnectTimeout, httpx.PoolTimeout)


class FrontEnds:
    """What all calls of a client share. Each update is one assignment, so threads and `fork` need no lock."""

    # When this process last verified a webhook. Its revision is of no use here: it may be another store's.
    delivered_at = float("-inf")

    def __init__(self, urls: str | Sequence[str]) -> None:
        self.urls = [url.strip().rstrip("/") for url in (urls.split(",") if isinstance(urls, str) else urls)]
        if not self.urls or not all(re.fullmatch(r"https?://[^/?#@\s]+(/[^?#\s]*)?", url) for url in self.urls):
            raise ValueError("give the URLs of the front ends, such as https://host:35303, without a user or a query")
        try:
            if any((httpx.URL(url).port or 0) > 65535 for url in self.urls):
                raise httpx.InvalidURL("the port is too high")
        except httpx.InvalidURL as error:
            raise ValueError(f"a front end's URL is malformed: {error}") from None
        self.current = 0
        self.caught_up_at = float("-inf")
        self._seen: dict[int, float] = {}

    def saw(self, revision: int) -> None:
        # An entry for each revision, so that a slower thread cannot overwrite a newer one.
        now = time.monotonic()
        self._seen[revision] = now
        known = self._seen.copy()
        newest = max(known, default=revision)
        for other, at in known.items():
            if (other < newest and other != revision) or now - at > SESSION_SECONDS:
                self._seen.pop(other, None)

    def may_lag_delivery(self) -> bool:
        """Whether the next read must be linearizable to include what a webhook has told of."""
        return FrontEnds.delivered_at >= max(self.caught_up_at, time.monotonic() - SESSION_SECONDS)

    def min_revision(self) -> int | None:
        now = time.monotonic()
        return max((known for known, at in self._seen.copy().items() if now - at <= SESSION_SECONDS), default=None)


class Timeouts(dict[str, Any]):
    """Timeouts for httpx. It starts one for each phase of a request, so each gets only the time that is left."""

    def __init__(self, seconds: float) -> None:
        super().__init__(httpx.Timeout(seconds).as_dict())
        self._end = time.monotonic() + seconds

    def get(self, _phase: str, _default: Any = None, /) -> float:
        return max(self._end - time.monotonic(), 0.001)

    def check(self) -> None:
        if time.monotonic() > self._end:
            raise httpx.ReadTimeout("the response is too slow")


class Attempts:
    """The attempts of one call. `key` is None for a read."""

    def __init__(self, front_ends: FrontEnds, limits: tuple[float, float], what: str, key: str | None = None) -> None:
        self._timeout, self._attempt_timeout = limits
        self.request_id = str(uuid.uuid4())
        self._headers: dict[str, str] = {}
        self._front_ends, self._what, self._key = front_ends, what, key
        self._index = front_ends.current
        self._may_have_happened = False
        self.restart()

    def restart(self) -> None:
        """Starts the deadline, which a stream does again after each event."""
        self._end = time.monotonic() + self._timeout
        self._failures = 0
        self._pause = FIRST_PAUSE

    @property
    def url(self) -> str:
        return self._front_ends.urls[self._index]

    def seconds(self) -> float:
        """How long the next attempt may take."""
        return max(min(self._attempt_timeout, self._end - time.monotonic()), 0.001)

    def broke(self, error: httpx.RequestError) -> float:
        """Returns the pause before the next attempt, or raises if there is no time for one."""
        return self.failed(f"{type(error).__name__}: {error}", did_nothing=isinstance(error, NEVER_SENT))

    def judge(self, response: httpx.Response, content: bytes) -> Json | float:
        """Returns the result or the pause before the next attempt, or raises."""
        status, self._headers = response.status_code, dict(response.headers)
        if status == 200 and response.headers.get("Content-Type", "").startswith("text/csv"):
            return {"csv": content.decode()}
        body = {} if status == 204 else json_object(content)
        revision = response.headers.get("X-Revision", "")
        if revision.isdecimal():
            self._front_ends.saw(int(revision))
        if body is not None and 200 <= status < 300:
            return body
        retry_after = response.headers.get("Retry-After", "")
        wait = (float(retry_after) if retry_after.isdecimal() else 1.0) if status == 429 else None
        if body is None or not str(body.get("type")).startswith("/problems/"):
            return self.failed(f"status {status} with a body that is not the store's", did_nothing=False, wait=wait)
        refusal = Refused.of(body)
        refusal.request_id, refusal.headers = self.request_id, self._headers
        if status in (408, 429) or status >= 500:
            return self.failed(str(refusal), did_nothing=status < 500 or refusal.code == "unavailable", wait=wait)
        # Only these come from the replicas, which know what became of an earlier attempt.
        is_decided = status in (404, 409, 412, 422) and refusal.code not in ("not-found", "upgrade-required", "expired")
        if self._may_have_happened and not is_decided:
            raise self._error(f"an attempt had no answer, and a later one got {refusal}") from refusal
        raise refusal

    def failed(self, why: str, *, did_nothing: bool, wait: float | None = None) -> float:
        """Moves on to the next front end, unless this one has asked to `wait`."""
        why = f"{self.url}: {why}"
        log.info("%s: %s", self._what, why)
        self._may_have_happened |= self._key is not None and not did_nothing
        if wait is None:
            self._failures += 1
            count = len(self._front_ends.urls)
            failed, self._index = self._index, (self._index + 1) % count
            if self._front_ends.current == failed:
                self._front_ends.current = self._index
            pause = 0.0
            if self._failures % count == 0:
                pause, self._pause = self._pause * random.uniform(0.5, 1), min(self._pause * 2, LONGEST_PAUSE)
        else:
            pause = wait + random.uniform(0, FIRST_PAUSE)
        # An attempt without time to finish could only turn "nothing was done" into "unknown".
        if time.monotonic() + pause + FIRST_PAUSE >= self._end:
            raise self._error(f"no final response within {self._timeout:g} s; the last attempt: {why}")
        return pause

    def _error(self, why: str) -> StoreError:
        why = f"{self._what}: {why}"
        error = OutcomeUnknown(why, self._key) if self._key and self._may_have_happened else Unavailable(why)
        error.request_id, error.headers = self.request_id, self._headers
        return error
