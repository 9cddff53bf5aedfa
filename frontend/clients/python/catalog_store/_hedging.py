"""Decides whether a call may hedge: send another attempt while an earlier one still runs. No I/O, and no clock."""

import itertools
import math
import re
from collections import deque
from dataclasses import dataclass

TOKENS, CALLS_PER_TOKEN = 5, 10
PROBE_INTERVAL, QUIET_SECONDS = 1, 5
LATENCY_DECAY = 0.9
# These are slow on a healthy store too, and expensive to do twice.
HEAVY = re.compile(r"[^?]*(/v1/sales|/preview|:(batch|erase|export|import)|/webhooks/[^/]+/test)(\?|$)")


@dataclass(frozen=True)
class Attempt:
    """`index` is that of its front end. At `halfway`, it has used half of the time that its call had left."""

    index: int
    began: float
    halfway: float


class Hedging:
    """The budget of a client. It has no lock, which `fork` could copy while held: a race costs one more probe."""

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
        """Whether to hedge `attempt` now. With `has_left`, the client has since moved to another front end."""
        if now < max(self.overdue_at(attempt), self._quiet_until):
            return False
        # An overloaded front end still serves some calls, so only silence justifies a hedge without a token.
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
