"""Dictionaries for JSON responses, whose fields can also be read as attributes."""

from collections.abc import Callable, Iterable, Mapping
from functools import cache
from typing import TYPE_CHECKING, Any, get_args, get_origin, get_type_hints

NOT_FETCHED = "sellable was not fetched: pass stock=True to items.get or a list, or use stock.get"

Converter = Callable[[Any], Any]


class Document(dict[str, Any]):
    """A JSON object from the store, including any fields that this version of the library does not know.

    Fields can be read as attributes, and an absent optional field reads as None. A name that Python or `dict` reserves
    gets a trailing underscore, as in `from_`.
    """

    def __init__(self, members: Mapping[str, Any] | Iterable[tuple[str, Any]]) -> None:
        dict.__init__(self, members)
        for name, convert in _converters(type(self)):
            if name in self:
                self[name] = convert(self[name])

    # The dynamic attribute methods are hidden from type checkers, so that misspelt field names are still reported.
    if not TYPE_CHECKING:

        def __getattr__(self, name: str) -> Any:
            member = name.removesuffix("_")
            if member in self or member in _hints(type(self)):
                if member == "sellable" and member not in self:
                    # An absent field reads as None, but a `sellable` that is None would pass for unlimited stock.
                    raise AttributeError(NOT_FETCHED)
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


@cache
def _converters(kind: type) -> list[tuple[str, Converter]]:
    """The fields that can have lists or documents. Type hints are slow to inspect, so each class does that once."""
    return [(name, convert) for name, hint in _hints(kind).items() if (convert := _converter(hint))]


def _converter(hint: Any) -> Converter | None:
    """Returns the function that gives a value the classes that `hint` names, or None if the value can stay as it is."""
    options = (hint, *get_args(hint))
    for option in options:
        if get_origin(option) is list:
            return _list_converter(_converter(get_args(option)[0]))
    convert = None
    for option in reversed(options):
        if isinstance(option, type) and get_origin(option) is None and issubclass(option, Document):
            convert = _document_converter(option, otherwise=convert)
    return convert


def _list_converter(convert_element: Converter | None) -> Converter:
    def convert(value: Any) -> Any:
        if not isinstance(value, list):
            return value
        return list(map(convert_element, value) if convert_element else value)

    return convert


def _document_converter(kind: type[Document], otherwise: Converter | None) -> Converter:
    # The classes of a union are distinguished by the literal value of their `type` field.
    tags = get_args(_hints(kind).get("type"))
    converters = _converters(kind)
    new, fill = dict.__new__, dict.update

    def convert(value: Any) -> Any:
        if type(value) is not dict and (isinstance(value, Document) or not isinstance(value, dict)):
            return value
        if tags and value.get("type") not in tags:
            return otherwise(value) if otherwise else value
        # This does what `kind(value)` does, without the cost of a further call for each line of each order.
        document = new(kind)
        fill(document, value)
        for name, convert_field in converters:
            if name in value:
                document[name] = convert_field(value[name])
        return document

    return convert
