"""Decides whether a call may hedge, that is, send another attempt while an earlier attempt is still running.

This module does no I/O and reads no clock. Times are in seconds.
"""

import itertools
import math
import re
from collections import deque
from dataclasses import dataclass

TOKENS, CALLS_PER_TOKEN = 5, 10
PROBE_INTERVAL, QUIET_SECONDS = 1, 5
LATENCY_DECAY = 0.9
# Matches the routes that are slow even on a healthy store, and expensive to run twice.
HEAVY = re.compile(r"[^?]*(/v1/(sales|stock)|/preview|:(batch|erase|export|import)|/webhooks/[^/]+/test)(\?|$)")


@dataclass(frozen=True)
class Attempt:
    """One attempt of a call, sent to the front end at `index`.

    `halfway` is the time at which the attempt has used half of the time that the call had left.
    """

    index: int
    began: float
    halfway: float


class Hedging:
    """Limits how many hedged (parallel duplicate) requests a client sends.

    There is no lock, because `fork` could copy a held lock. A data race costs at most one extra request.
    """

    def __init__(self, delay: float) -> None:
        if not delay > 0:
            raise ValueError("hedge_after must be a positive number of seconds")
        self.delay = delay
        self._tokens = deque([True] * TOKENS, TOKENS)
        self._calls = itertools.count(1)
        self._heard: dict[int, float] = {}
        self._peak_latency = 0.0
        self._next_probe = self._quiet_until = -math.inf

    def served(self, attempt: Attempt, now: float) -> None:
        self._heard[attempt.index] = now
        self._peak_latency = max(now - attempt.began, self._peak_latency * LATENCY_DECAY)
        if next(self._calls) % CALLS_PER_TOKEN == 0:
            self._tokens.append(True)

    def throttled(self, now: float) -> None:
        self._quiet_until = now + QUIET_SECONDS

    def overdue_at(self, attempt: Attempt) -> float:
        return min(attempt.began + self.delay, attempt.halfway)

    def grants(self, attempt: Attempt, now: float, *, is_heavy: bool = False, has_left: bool = False) -> bool:
        """Whether to send a parallel duplicate of `attempt` now.

        `has_left` means that the client has switched to another front end since the call began.
        """
        if now < max(self.overdue_at(attempt), self._quiet_until):
            return False
        # An overloaded front end still answers some calls, and hedging would add to the load. So a hedge that exceeds
        # the token budget is allowed only if the front end has sent no responses at all for a while.
        silence = now - max(attempt.began, self._heard.get(attempt.index, -math.inf))
        if silence >= attempt.halfway - attempt.began or (has_left and silence >= self.delay):
            return True
        if is_heavy and attempt.index in self._heard:
            return False
        try:
            return self._tokens.pop()
        except IndexError:
            if now < self._next_probe or silence < 2 * max(self.delay, self._peak_latency):
                return False
            self._next_probe = now + PROBE_INTERVAL
            return True
