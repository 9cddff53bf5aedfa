"""What a call can raise. The subclasses of `Refused` are in `_refusals`."""

from collections.abc import Mapping
from typing import Any, ClassVar

from .types import Problem


class StoreError(Exception):
    """The base of this library's errors."""

    request_id: str | None = None
    """The `X-Request-Id` of the call, which servers log."""
    headers: Mapping[str, str] = {}
    """Those of the last response, with names in lower case."""


class Refused(StoreError):
    """The store has refused the request, and nothing was done. The members of `problem` are attributes too."""

    _by_code: ClassVar[dict[str, type["Refused"]]] = {}

    def __init_subclass__(cls, code: str | None = None) -> None:
        if code:
            Refused._by_code[code] = cls

    def __init__(self, problem: Mapping[str, Any]) -> None:
        super().__init__(problem)
        self.problem = Problem(problem)
        self.code = self.problem.type.removeprefix("/problems/")

    def __str__(self) -> str:
        return f"{self.code}: {self.problem.detail}"

    def __getattr__(self, name: str) -> Any:
        if name == "problem" or name.startswith("_"):
            raise AttributeError(name)
        return Problem.__getattr__(self.problem, name)  # type: ignore[attr-defined]

    @staticmethod
    def of(problem: Mapping[str, Any]) -> "Refused":
        """The error for a problem document: a plain `Refused` if its type is newer than this library."""
        return Refused._by_code.get(problem["type"].removeprefix("/problems/"), Refused)(problem)


class Unavailable(StoreError):
    """There was no final response in time, and no attempt did anything."""


class OutcomeUnknown(StoreError):
    """The write may have taken effect, or may still. Repeat the call with `key`, or cancel the order by it."""

    def __init__(self, why: str, key: str) -> None:
        super().__init__(why, key)
        self.key = key

    def __str__(self) -> str:
        return f"the write may have taken effect; repeat it with the key {self.key}: {self.args[0]}"


class InvalidWebhook(StoreError):
    """A delivery is not signed with the secret, or is too old. Respond with 400, and do not act on it."""
