"""Retry logic: chooses the front end and the timeout for each attempt of a call, and interprets the response.

This module does no I/O. Times are in seconds.
"""

import logging
import math
import random
import re
import time
import uuid
from collections.abc import Sequence
from typing import Any

import httpx

from ._errors import OutcomeUnknown, Refused, StoreError, Unavailable
from ._hedging import HEAVY, Attempt, Hedging
from ._wire import Json, json_object

log = logging.getLogger("catalog_store")

# For how many seconds reads demand the newest revision that the client has seen. Front ends catch up within a second.
# The revision must expire, because after the store is wiped it would make every read fail.
SESSION_SECONDS = 5
FIRST_PAUSE, LONGEST_PAUSE = 0.05, 1.0
# Seconds until a call that was not allowed to hedge (send a parallel attempt) checks again.
RECHECK = 0.05
NEVER_SENT = (httpx.ConnectError, httpx.ConnectTimeout, httpx.PoolTimeout)


class FrontEnds:
    """The state that all calls of a client share: the URLs, the preferred front end and the newest revision seen.

    Each update is a single assignment, so threads and `fork` need no lock.
    """

    # When this process last verified a webhook delivery. The delivery's revision cannot be used for reads, because the
    # delivery may come from a different store.
    delivered_at = float("-inf")

    def __init__(self, urls: str | Sequence[str], hedge_after: float = 0.25) -> None:
        self.urls = [url.strip().rstrip("/") for url in (urls.split(",") if isinstance(urls, str) else urls)]
        if not self.urls or not all(re.fullmatch(r"https?://[^/?#@\s]+(/[^?#\s]*)?", url) for url in self.urls):
            raise ValueError("give the URLs of the front ends, such as https://host:35303, without a user or a query")
        try:
            if any((httpx.URL(url).port or 0) > 65535 for url in self.urls):
                raise httpx.InvalidURL("the port is too high")
        except httpx.InvalidURL as error:
            raise ValueError(f"a front end's URL is malformed: {error}") from None
        self.current = 0
        self.hedging = Hedging(hedge_after)
        self.can_hedge = len(self.urls) > 1 and hedge_after < math.inf
        self.caught_up_at = float("-inf")
        self._seen: dict[int, float] = {}

    def saw(self, revision: int) -> None:
        # Keep one entry per revision, so that a slow thread cannot overwrite a newer revision with an older revision.
        now = time.monotonic()
        self._seen[revision] = now
        known = self._seen.copy()
        newest = max(known, default=revision)
        for other, at in known.items():
            if (other < newest and other != revision) or now - at > SESSION_SECONDS:
                self._seen.pop(other, None)

    def may_lag_delivery(self) -> bool:
        """Whether the next read must be linearizable, so that it includes the changes that a recent webhook announced.
        """
        return FrontEnds.delivered_at >= max(self.caught_up_at, time.monotonic() - SESSION_SECONDS)

    def min_revision(self) -> int | None:
        now = time.monotonic()
        return max((known for known, at in self._seen.copy().items() if now - at <= SESSION_SECONDS), default=None)


class Timeouts(dict[str, Any]):
    """Timeouts for httpx that enforce one deadline for a whole request. httpx starts a new timeout for each phase
    (connect, write, read), so each phase is given only the remaining time.
    """

    def __init__(self, seconds: float) -> None:
        super().__init__(httpx.Timeout(seconds).as_dict())
        self._end = time.monotonic() + seconds
        self._each_read: float | None = None
        self._is_abandoned = False

    def get(self, _phase: str, _default: Any = None, /) -> float:
        if self._is_abandoned:
            raise httpx.ReadTimeout("the call has ended")
        return self._each_read or max(self._end - time.monotonic(), 0.001)

    def follow(self, seconds: float) -> None:
        """Replaces the deadline with a timeout of `seconds` for each read, for an endless response such as a stream."""
        self._each_read = seconds

    def abandon(self) -> None:
        """Makes the request fail at its next phase, so that nothing is sent on a connection that opens late."""
        self._is_abandoned = True

    def check(self) -> None:
        if self._is_abandoned or time.monotonic() > self._end:
            raise httpx.ReadTimeout("the response is too slow")


class Attempts:
    """Tracks the attempts (first request, retries and hedges) of one call.

    At most one attempt runs per front end. `key` is the idempotency key, or None for a read.
    """

    def __init__(self, front_ends: FrontEnds, limits: tuple[float, float], what: str, key: str | None = None) -> None:
        self._timeout, self._attempt_timeout = limits
        self.request_id = str(uuid.uuid4())
        self._headers: dict[str, str] = {}
        self._front_ends, self._what, self._key = front_ends, what, key
        self._first = self._index = front_ends.current
        # When the next attempt should start, or None if no attempt is scheduled.
        self._due: float | None = -math.inf
        self._not_before = -math.inf
        self._running: list[Attempt] = []
        self._refusal: Refused | None = None
        self._may_hedge = front_ends.can_hedge
        self._may_have_happened = False
        self.restart()

    def restart(self) -> None:
        """Resets the call's deadline and backoff. A stream calls this method again after each event."""
        self._end = time.monotonic() + self._timeout
        self._failed: set[int] = set()
        self._pause = FIRST_PAUSE

    def is_due(self) -> bool:
        """Whether an attempt should start now: the first attempt, a retry, or a hedge (a parallel duplicate)."""
        now, current = time.monotonic(), self._front_ends.current
        if self._due is not None:
            return now >= self._due
        if not self._wants_hedge():
            return False
        last = self._running[-1]
        has_left = current != self._first and current not in self._busy() | self._failed
        if not self._front_ends.hedging.grants(last, now, is_heavy=bool(HEAVY.match(self._what)), has_left=has_left):
            return False
        log.info("%s: %s: no response yet, trying another front end too", self._what, self.url(last))
        self._index = current if has_left else self._after(last)
        return True

    def pause(self) -> float:
        """Returns how many seconds to wait for a response before calling `is_due` again."""
        if self._due is not None:
            return max(self._due - time.monotonic(), 0)
        if not self._wants_hedge():
            return LONGEST_PAUSE
        left = self._front_ends.hedging.overdue_at(self._running[-1]) - time.monotonic()
        return left if left > 0 else RECHECK

    def begin(self) -> Attempt:
        now, self._due = time.monotonic(), None
        self._running.append(Attempt(self._index, now, (now + self._end) / 2))
        return self._running[-1]

    def url(self, attempt: Attempt) -> str:
        return self._front_ends.urls[attempt.index]

    def seconds(self) -> float:
        """Returns the timeout for the next attempt, in seconds."""
        return max(min(self._attempt_timeout, self._end - time.monotonic()), 0.001)

    def seconds_to_open(self) -> float:
        """Returns the timeout for opening a stream, in seconds.

        Streams are never opened twice in parallel. Instead, the first pass over the front ends uses a short timeout for
        each front end except the last.
        """
        if self._may_hedge and self._pause == FIRST_PAUSE and len(self._failed) + 1 < len(self._front_ends.urls):
            return min(2 * self._front_ends.hedging.delay, (self._end - time.monotonic()) / 2, self.seconds())
        return self.seconds()

    def broke(self, attempt: Attempt, error: httpx.RequestError) -> None:
        self.failed(attempt, f"{type(error).__name__}: {error}", did_nothing=isinstance(error, NEVER_SENT))

    def judge(self, attempt: Attempt, response: httpx.Response, content: bytes) -> Json | None:
        """Interprets a response.

        Returns the call's result, returns None if the call continues with other attempts, or raises the call's error.
        """
        status, self._headers = response.status_code, dict(response.headers)
        if status == 200 and response.headers.get("Content-Type", "").startswith("text/csv"):
            self._won(attempt)
            return {"csv": content.decode()}
        body = {} if status == 204 else json_object(content)
        revision = response.headers.get("X-Revision", "")
        if revision.isdecimal():
            self._front_ends.saw(int(revision))
        if body is not None and 200 <= status < 300:
            self._won(attempt)
            return body
        retry_after = response.headers.get("Retry-After", "")
        wait = (float(retry_after) if retry_after.isdecimal() else 1.0) if status == 429 else None
        if body is None or not str(body.get("type")).startswith("/problems/"):
            self.failed(attempt, f"status {status} with a body that is not the store's", did_nothing=False, wait=wait)
            return None
        refusal = Refused.of(body)
        refusal.request_id, refusal.headers = self.request_id, self._headers
        # A closed store says the same at every front end, until a person reopens it.
        if status in (408, 429) or (status >= 500 and refusal.code != "store-closed"):
            self.failed(attempt, str(refusal), did_nothing=status < 500 or refusal.code == "unavailable", wait=wait)
            return None
        if self._key is None or self._binds_all_attempts(status, refusal.code):
            self._won(attempt)
            raise refusal
        self._running.remove(attempt)
        self._refusal = refusal
        self._give_up(str(refusal))
        return None

    def failed(self, attempt: Attempt, why: str, *, did_nothing: bool, wait: float | None = None) -> None:
        """Records a failed attempt, and schedules a retry.

        The retry goes to the next front end, or to the same front end after `wait` seconds if `wait` is given. Raises
        if the call cannot continue.
        """
        why, now = f"{self.url(attempt)}: {why}", time.monotonic()
        log.info("%s: %s", self._what, why)
        self._running.remove(attempt)
        self._may_have_happened |= self._key is not None and not did_nothing
        pause = 0.0
        if wait is None:
            count = len(self._front_ends.urls)
            if self._front_ends.current == attempt.index:
                self._front_ends.current = (attempt.index + 1) % count
            self._failed.add(attempt.index)
            if len(self._failed | self._busy()) == count:
                self._failed.clear()
                pause, self._pause = self._pause * random.uniform(0.5, 1), min(self._pause * 2, LONGEST_PAUSE)
            self._index = self._after(attempt)
        else:
            self._front_ends.hedging.throttled(now)
            self._index, self._may_hedge = attempt.index, False
            self._not_before = now + wait + random.uniform(0, FIRST_PAUSE)
        self._due = max(now + pause, self._not_before)
        # Do not start an attempt just before the deadline: it would time out, and turn "nothing was done" into "outcome
        # unknown".
        if self._refusal or self._due + FIRST_PAUSE >= self._end:
            self._give_up(why)

    def _busy(self) -> set[int]:
        return {attempt.index for attempt in self._running}

    def _after(self, attempt: Attempt) -> int:
        """Returns the next front end without a running attempt, preferring front ends that have not failed recently."""
        count = len(self._front_ends.urls)
        idle = set(range(count)) - self._busy()
        return min(idle - self._failed or idle, key=lambda index: (index - attempt.index - 1) % count)

    def _wants_hedge(self) -> bool:
        has_time = time.monotonic() + FIRST_PAUSE < self._end
        return self._may_hedge and has_time and len(self._running) < len(self._front_ends.urls)

    def _won(self, attempt: Attempt) -> None:
        self._front_ends.hedging.served(attempt, time.monotonic())
        # A late response from the call's first front end must not undo the client's switch to another front end.
        if attempt.index != self._first:
            self._front_ends.current = attempt.index

    def _binds_all_attempts(self, status: int, code: str) -> bool:
        # A refusal to buy a hold is not final unless the hold was cancelled: another attempt that is still in flight
        # may succeed.
        if status == 409 and re.match(r"POST /v1/holds/[^/]+/order", self._what):
            return code == "cancelled"
        # A refusal is final for all attempts only if it comes from the replicas, which detect duplicate requests. The
        # codes listed here describe only the one attempt.
        is_about_attempt = code in ("not-found", "upgrade-required", "expired", "request-blocked")
        return status in (404, 409, 412, 422) and not is_about_attempt

    def _give_up(self, why: str) -> None:
        """Stops scheduling attempts.

        Raises the call's error only if no attempt is running, because a running attempt can still succeed.
        """
        self._due, self._may_hedge = None, False
        if self._running:
            return
        if self._refusal is None:
            raise self._error(f"no final response within {self._timeout:g} s; the last attempt: {why}")
        if self._may_have_happened:
            raise self._error(f"an attempt had no answer, and another got {self._refusal}") from self._refusal
        raise self._refusal

    def _error(self, why: str) -> StoreError:
        why = f"{self._what}: {why}"
        error = OutcomeUnknown(why, self._key) if self._key and self._may_have_happened else Unavailable(why)
        error.request_id, error.headers = self.request_id, self._headers
        return error
