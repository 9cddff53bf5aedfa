"""The library's exceptions. The subclasses of `Refused` are in `_refusals`."""

from collections.abc import Mapping
from typing import Any, ClassVar

from .types import Problem


class StoreError(Exception):
    """The base of this library's errors."""

    request_id: str | None = None
    """The `X-Request-Id` of the call, which servers log."""
    headers: Mapping[str, str] = {}
    """The headers of the call's last response, with names in lower case."""


class Refused(StoreError):
    """The store refused the request, and nothing was done.

    The fields of the error response, `problem`, are also available directly on the error.
    """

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
        """Returns the error for an error response: the subclass for its type, or `Refused` if the type is unknown."""
        return Refused._by_code.get(problem["type"].removeprefix("/problems/"), Refused)(problem)


class Unavailable(StoreError):
    """The call got no final response before its timeout, and none of its attempts took effect."""


class OutcomeUnknown(StoreError):
    """The write may have taken effect, or may still take effect.

    Retry the call with the idempotency key `key`, or use the key to cancel the order.
    """

    def __init__(self, why: str, key: str) -> None:
        super().__init__(why, key)
        self.key = key

    def __str__(self) -> str:
        return f"the write may have taken effect; repeat it with the key {self.key}: {self.args[0]}"


class InvalidWebhook(StoreError):
    """A webhook delivery has no valid signature, or is too old. Respond with 400, and ignore the delivery."""
