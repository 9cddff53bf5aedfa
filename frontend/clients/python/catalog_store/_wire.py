"""Arguments as paths, queries and bodies; responses and events as JSON. No I/O."""

import json
import re
from collections.abc import Iterable, Iterator, Mapping
from datetime import date, datetime
from decimal import Decimal
from typing import Any
from urllib.parse import quote, urlencode
from uuid import UUID

Json = dict[str, Any]
Key = str | UUID

MAX_SKUS = 200
# Proxies such as nginx refuse a request line of more than 8 KiB.
MAX_QUERY_BYTES = 7000
# These choose what is changed or read, so a missing value must not pass for an absent argument.
BODY_SELECTORS = {"from", "line", "lines", "location", "locations"}
FILTERS = {"barcode", "currency", "customer", "fulfilment", "id_suffix", "in_stock", "item", "kind", "max_quantity"}
FILTERS |= {"numbers", "product", "q", "reference", "shipment_reference", "sku", "state", "to", "topic"}
FILTERS |= {"channel", "owed", "promised", "ready", "unmatched"}


def checked_key(key: Key) -> str:
    key = str(key) if isinstance(key, UUID) else key
    # URLs cannot have the segments "." and "..", so such an order could not be read or cancelled by its key.
    if not isinstance(key, str) or not re.fullmatch(r"[!-~]{1,255}", key) or key in (".", ".."):
        raise ValueError(f"a key or id must be text of 1 to 255 visible ASCII characters, not {key!r}")
    return key


def segment(key: Key) -> str:
    return quote(checked_key(key), safe="")


def item_path(item: int | str) -> str:
    """A number is an item's number, and text is its SKU."""
    return f"/items/sku:{quote(item, safe='')}" if isinstance(item, str) else f"/items/{item:d}"


def channel_order_path(channel: str, number: str | int) -> str:
    """A channel chooses its numbers, so they can be any text that a URL can have as a segment."""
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
    """Without its `line`, a return would take from any line, and without its part, whole kits."""
    if isinstance(row, Mapping) and "line" in row:
        names_part = row.get("sku") is not None or row.get("item_number") is not None
        checked(row, {"line"} if names_part else {"line", "sku", "item_number"})


def members(options: Mapping[str, Any], **more: Any) -> Json:
    """Leaves out what is None, and turns `from_` into `from`."""
    return {name.removesuffix("_"): value for name, value in checked({**options, **more}).items() if value is not None}


def filters_of(query: Mapping[str, Any]) -> Json:
    def listed(value: Any) -> Any:
        return list(value) if isinstance(value, Iterable) and not isinstance(value, str) else value

    return {name: listed(value) for name, value in members(checked(query, FILTERS)).items()}


def matches_nothing(filters: Mapping[str, Any]) -> bool:
    """The store would take an empty list, or a search without a word, for no filter."""
    return [] in filters.values() or not any(map(str.isalnum, str(filters.get("q", "any"))))


def as_text(value: object) -> str:
    """For the values that JSON lacks."""
    if isinstance(value, datetime) and value.utcoffset() is None:
        raise ValueError(f"{value} has no time zone: give it one, as with astimezone()")
    if isinstance(value, date | UUID):
        return value.isoformat() if isinstance(value, date) else str(value)
    if isinstance(value, Decimal):
        raise TypeError(f"{value!r} is not an int: prices are in minor units, as in int(price.scaleb(shop.decimals))")
    raise TypeError(f"a value of the type {type(value).__name__} cannot be sent")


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
    repeated = {name: query.pop(name, []) for name in ("product", "sku")}
    pairs = [*query.items()]
    for name, values in repeated.items():
        pairs += [(name, value) for value in (values if isinstance(values, list) else [values])]
    return f"?{urlencode([(name, text(value)) for name, value in pairs])}" if pairs else ""


def sku_groups(skus: Iterable[str]) -> Iterator[list[str]]:
    """The SKUs in as few requests as possible."""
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


def json_object(content: bytes | str) -> Json | None:
    try:
        value = json.loads(content)
    except ValueError:
        return None
    return value if isinstance(value, dict) else None


class EventParser:
    """Splits Server-Sent Events. One that is cut off never comes out."""

    def __init__(self) -> None:
        self._rest = b""
        self._fields: dict[str, str] = {}

    def feed(self, chunk: bytes) -> Iterator[dict[str, str]]:
        # Not `iter_lines` of httpx, which also splits at the U+2028 in a title.
        *lines, self._rest = (self._rest + chunk).split(b"\n")
        for line in lines:
            name, colon, value = line.removesuffix(b"\r").decode(errors="replace").partition(":")
            if name:
                self._fields[name] = value.removeprefix(" ")
            elif not colon and self._fields:
                event, self._fields = self._fields, {}
                yield event
