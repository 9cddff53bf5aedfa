"""Dictionaries for JSON responses, whose fields can also be read as attributes."""

import warnings
from collections.abc import Iterable, Mapping
from functools import cache
from typing import TYPE_CHECKING, Any, get_args, get_origin, get_type_hints

NOT_FETCHED = "sellable was not fetched: pass stock=True to items.get or a list, or use stock.get"


class Document(dict[str, Any]):
    """A JSON object from the store, including any fields that this version of the library does not know.

    Fields can be read as attributes, and an absent optional field reads as None. A name that Python or `dict` reserves
    gets a trailing underscore, as in `from_`.
    """

    def __init__(self, members: Mapping[str, Any] | Iterable[tuple[str, Any]]) -> None:
        hints = _hints(type(self))
        super().__init__({name: _convert(hints.get(name), value) for name, value in dict(members).items()})

    # The dynamic attribute methods are hidden from type checkers, so that misspelt field names are still reported.
    if not TYPE_CHECKING:

        def __getattr__(self, name: str) -> Any:
            member = name.removesuffix("_")
            if member in self or member in _hints(type(self)):
                if member == "sellable" and member not in self:
                    # An absent field reads as None, but a `sellable` that is None would pass for unlimited stock.
                    warnings.warn(f"{NOT_FETCHED}. This None does not mean unlimited", RuntimeWarning, stacklevel=2)
                return self.get(member)
            raise AttributeError(f"{type(self).__name__} has no member {name!r}")

        def __setattr__(self, name: str, value: Any) -> None:
            member = name.removesuffix("_")
            if member in self or member in _hints(type(self)):
                self[member] = value
            else:
                super().__setattr__(name, value)

    @classmethod
    def __get_pydantic_core_schema__(cls, _source: Any, handler: Any) -> Any:
        """Makes Pydantic treat a document as a plain dict, so that a FastAPI route can return a document."""
        return handler(dict[str, Any])


class WebhookEvent(Document):
    """One event of a webhook delivery.

    `id` stays the same when the event is delivered again. `data` is a journal entry or an item.
    """

    id: str
    type: str
    timestamp: str
    revision: int
    data: dict[str, Any]


@cache
def _hints(kind: type) -> dict[str, Any]:
    return {name.removesuffix("_"): hint for name, hint in get_type_hints(kind).items()}


def _convert(hint: Any, value: Any) -> Any:
    if isinstance(value, Document):
        return value
    for option in (hint, *get_args(hint)):
        if isinstance(value, list) and get_origin(option) is list:
            return [_convert(get_args(option)[0], element) for element in value]
        is_class = isinstance(option, type) and get_origin(option) is None
        if isinstance(value, dict) and is_class and issubclass(option, Document):
            # The classes of a union are distinguished by the literal value of their `type` field.
            tags = get_args(_hints(option).get("type"))
            if not tags or value.get("type") in tags:
                return option(value)
    return value
