"""Encodes arguments as URL paths, queries and bodies, and parses responses and events. No I/O."""

import json
import re
from collections.abc import Iterable, Iterator, Mapping
from datetime import date, datetime
from decimal import Decimal
from typing import Any
from urllib.parse import quote, urlencode
from uuid import UUID

from ._selectors import BODY_SELECTORS, FILTERS

Json = dict[str, Any]
Key = str | UUID

MAX_SKUS = 200
# Limits the length of a query, because proxies such as nginx reject a request line of more than 8 KiB.
MAX_QUERY_BYTES = 7000
DEFAULT_PAGE, MAX_PAGE, MAX_REPORT_PAGE = 100, 1000, 50_000


def checked_key(key: Key) -> str:
    key = str(key) if isinstance(key, UUID) else key
    # "." and ".." are not valid URL path segments, so an order with either key could not be read or cancelled.
    if not isinstance(key, str) or not re.fullmatch(r"[!-~]{1,255}", key) or key in (".", ".."):
        raise ValueError(f"a key or id must be text of 1 to 255 visible ASCII characters, not {key!r}")
    return key


def segment(key: Key) -> str:
    return quote(checked_key(key), safe="")


def item_path(item: int | str) -> str:
    """Returns the URL path of an item, given its item number or, as a string, its SKU."""
    return f"/items/sku:{quote(item, safe='')}" if isinstance(item, str) else f"/items/{item:d}"


def channel_order_path(channel: str, number: str | int) -> str:
    """Returns the URL path of a sales channel's order.

    The channel assigns the order number, which can be any text that is valid as a path segment.
    """
    parts = [channel, str(number) if type(number) is int else number]
    if not all(isinstance(part, str) and part not in ("", ".", "..") for part in parts):
        raise ValueError(f"a channel's order needs a code and a number, not {channel!r} and {number!r}")
    return "/channels/{}/orders/{}".format(*(quote(str(part), safe="") for part in parts))


def checked(options: Mapping[str, Any], selectors: set[str] = BODY_SELECTORS) -> Mapping[str, Any]:
    for name, value in options.items():
        if value is None and name.removesuffix("_") in selectors:
            raise ValueError(f"{name} is None: give it a value, or leave it out if you mean all or the default")
        if name in ("counts", "items", "orders") and isinstance(value, list | tuple):
            for row in value:
                checked(row)
        if name == "lines" and isinstance(value, list | tuple):
            for row in value:
                _check_basket_line(row)
    return options


def _check_basket_line(row: object) -> None:
    """Rejects a return row with a None `line` or part.

    Treating the value as omitted would return units from any line, or whole kits instead of one part.
    """
    if isinstance(row, Mapping) and "line" in row:
        names_part = row.get("sku") is not None or row.get("item_number") is not None
        checked(row, {"line"} if names_part else {"line", "sku", "item_number"})


def members(options: Mapping[str, Any], **more: Any) -> Json:
    """Validates the options, and returns a copy without None values and with `from_` renamed to `from`."""
    return {name.removesuffix("_"): value for name, value in checked({**options, **more}).items() if value is not None}


def filters_of(query: Mapping[str, Any]) -> Json:
    def listed(value: Any) -> Any:
        return list(value) if isinstance(value, Iterable) and not isinstance(value, str) else value

    return {name: listed(value) for name, value in members(checked(query, FILTERS)).items()}


def matches_nothing(filters: Mapping[str, Any]) -> bool:
    """Whether a filter is an empty list, or a search without any word.

    Callers must not send these filters, because the store would ignore them and return everything.
    """
    return [] in filters.values() or not any(map(str.isalnum, str(filters.get("q", "any"))))


def as_text(value: object) -> str:
    """Converts a date, a time or a UUID to text, and raises for any other value that JSON cannot represent."""
    if isinstance(value, datetime) and value.utcoffset() is None:
        raise ValueError(f"{value} has no time zone: give it one, as with astimezone()")
    if isinstance(value, date | UUID):
        return value.isoformat() if isinstance(value, date) else str(value)
    if isinstance(value, Decimal):
        raise TypeError(f"{value!r} is not an int: prices are in minor units, as in int(price.scaleb(shop.decimals))")
    raise TypeError(f"a value of the type {type(value).__name__} cannot be sent: convert it to a JSON type")


def query_string(query: Mapping[str, Any]) -> str:
    def text(value: Any) -> str:
        if isinstance(value, list):
            return ",".join(map(text, value))
        if value is None or isinstance(value, date):
            return as_text(value)
        return str(value).lower() if isinstance(value, bool) else str(value)

    query = filters_of(query)
    if matches_nothing(query):
        raise ValueError("a filter is empty: leave it out if you mean all")
    repeated = {name: query.pop(name, []) for name in ("lookup", "product", "sku")}
    pairs = [*query.items()]
    for name, values in repeated.items():
        pairs += [(name, value) for value in (values if isinstance(values, list) else [values])]
    return f"?{urlencode([(name, text(value)) for name, value in pairs])}" if pairs else ""


def sku_groups(skus: Iterable[str]) -> Iterator[list[str]]:
    """Splits the SKUs into as few groups as possible, each small enough for one request."""
    if isinstance(skus, str):
        raise TypeError("by_sku takes a list of SKUs: for one, use get")
    group: list[str] = []
    size = 0
    for sku in dict.fromkeys(skus):
        length = len(urlencode({"sku": sku})) + 1
        if group and (len(group) == MAX_SKUS or size + length > MAX_QUERY_BYTES):
            yield group
            group, size = [], 0
        group.append(sku)
        size += length
    if group:
        yield group


def next_page_size(size: int, seconds: float, attempt_timeout: float, most: int) -> int:
    """Returns how many entries to ask for, at `most`, after a page of `size` took `seconds`.

    A page should take at most a quarter of `attempt_timeout`, so that a narrow link or a busy store gets small pages.
    """
    fitting = size * attempt_timeout / 4 / max(seconds, 0.001)
    return int(max(DEFAULT_PAGE, min(fitting, most)))


def json_object(content: bytes | str) -> Json | None:
    try:
        value = json.loads(content)
    except ValueError:
        return None
    return value if isinstance(value, dict) else None


class EventParser:
    """Parses a byte stream into Server-Sent Events. An incomplete event is never returned."""

    def __init__(self) -> None:
        self._rest = b""
        self._fields: dict[str, str] = {}

    def feed(self, chunk: bytes) -> Iterator[dict[str, str]]:
        # httpx's `iter_lines` is not used, because it also splits at U+2028, which an item's title may contain.
        *lines, self._rest = (self._rest + chunk).split(b"\n")
        for line in lines:
            name, colon, value = line.removesuffix(b"\r").decode(errors="replace").partition(":")
            if name:
                self._fields[name] = value.removeprefix(" ")
            elif not colon and self._fields:
                event, self._fields = self._fields, {}
                yield event
