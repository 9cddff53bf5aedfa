"""Arguments as paths, queries and bodies; responses and events as JSON. No I/O."""

import json
import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any
from urllib.parse import quote, urlencode

Json = dict[str, Any]

MAX_SKUS = 200
# Proxies such as nginx refuse a request line of more than 8 KiB.
MAX_QUERY_BYTES = 7000


def checked_key(key: str) -> str:
    # URLs cannot have the segments "." and "..", so such an order could not be read or cancelled by its key.
    if not isinstance(key, str) or not re.fullmatch(r"[!-~]{1,255}", key) or key in (".", ".."):
        raise ValueError(f"a key or id must be text of 1 to 255 visible ASCII characters, not {key!r}")
    return key


def segment(key: str) -> str:
    return quote(checked_key(key), safe="")


def item_path(item: int | str) -> str:
    """A number is an item's number, and text is its SKU."""
    return f"/items/sku:{quote(item, safe='')}" if isinstance(item, str) else f"/items/{item:d}"


def members(options: Mapping[str, Any], **more: Any) -> Json:
    """Leaves out what is None, and turns `from_` into `from`."""
    return {name.removesuffix("_"): value for name, value in {**options, **more}.items() if value is not None}


def query_string(query: Mapping[str, Any]) -> str:
    def text(value: Any) -> str:
        if isinstance(value, list | tuple | set):
            return ",".join(map(str, value))
        return str(value).lower() if isinstance(value, bool) else str(value)

    pairs = [(name, text(value)) for name, value in members(query).items() if name != "sku"]
    skus = query.get("sku") or []
    pairs += [("sku", sku) for sku in ([skus] if isinstance(skus, str) else skus)]
    return f"?{urlencode(pairs)}" if pairs else ""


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
