"""Reads a marketplace's order, and trusts none of its fields. Adapt this file to your marketplace."""

import hashlib
from dataclasses import dataclass
from typing import Any, TypeGuard

from market import Rejected

from catalog_store import params

# The item for postage, tips and other fees. An amount without an item is in no total: sales show it as `unmatched`.
FEE_SKU = "FEES"
MAX_NUMBER = 2**53
MAX_TEXT_BYTES = 255
MAX_TITLE_CHARACTERS = 250


@dataclass(frozen=True)
class Report:
    """An order in the store's terms, with any number of lines."""

    number: str
    lines: list[params.ReportLine]
    options: params.ReportOptions


def report_of(order: object) -> Report:
    """Raises `Rejected` if the order is malformed. The store checks whether its figures fit together."""
    if not isinstance(order, dict) or not isinstance(order.get("lines"), list):
        raise Rejected("it has no list of lines")
    if not isinstance(order.get("cancelled"), bool):
        raise Rejected("cancelled must be true or false")
    options: params.ReportOptions = {"version": _integer(order, "updated"), "cancelled": order["cancelled"]}
    if order.get("discount"):
        options["discount"] = _integer(order, "discount")
    if order.get("currency"):
        options["currency"] = _text(order, "currency")
    if order.get("location"):
        options["locations"] = [_text(order, "location")]
    lines = []
    for position, line in enumerate(order["lines"], 1):
        try:
            lines.append(_line_of(line))
        except Rejected as error:
            raise Rejected(f"line {position}: {error}") from None
    lines += _fee_lines(order.get("fees") or [])
    if len({line["id"] for line in lines}) < len(lines):
        raise Rejected("two lines have the same id")
    return Report(_text(order, "number"), lines, options)


def _line_of(line: object) -> params.ReportLine:
    if not isinstance(line, dict):
        raise Rejected("it is not an object")
    reported: params.ReportLine = {
        "id": _text(line, "id"),
        "quantity": _integer(line, "ordered"),
        "total": _integer(line, "total"),
    }
    # An unknown figure must not become 0, which would say that a parcel never left.
    if line.get("sent") is not None:
        reported["shipped"] = _integer(line, "sent")
    if line.get("restocked") is not None:
        reported["returned"] = _integer(line, "restocked")
    if line.get("sku"):
        reported["sku"] = _text(line, "sku")
    if line.get("location"):
        reported["location"] = _text(line, "location")
    if line.get("title"):
        reported["title"] = str(line["title"])[:MAX_TITLE_CHARACTERS].encode(errors="replace").decode()
    return reported


def _fee_lines(fees: object) -> list[params.ReportLine]:
    if not isinstance(fees, list) or not all(isinstance(fee, dict) for fee in fees):
        raise Rejected("fees must be a list of objects")
    lines: list[params.ReportLine] = []
    for position, fee in enumerate(fees, 1):
        try:
            # A marketplace may number its fees and its lines separately.
            line_id = "fee-" + _text(fee, "id")
            lines.append({"id": line_id, "sku": FEE_SKU, "quantity": 1, "total": _integer(fee, "total")})
        except Rejected as error:
            raise Rejected(f"fee {position}: {error}") from None
    return lines


def fingerprint(order: object) -> str:
    """Changes with the order, even if `updated` does not."""
    return hashlib.sha256(ascii(order).encode()).hexdigest()[:16]


def name_of(order: object) -> str:
    """Its number, if it has a usable one."""
    number = order.get("number") if isinstance(order, dict) else None
    return str(number) if _is_text(number) else f"unnamed-{fingerprint(order)}"


def units_of(order: Any) -> dict[str, int]:
    """The most that any order can have taken of each SKU. A figure that cannot be read stands for all units."""
    lines = order.get("lines") if isinstance(order, dict) else None
    units: dict[str, int] = {}
    for line in lines if isinstance(lines, list) else []:
        if isinstance(line, dict) and _is_text(line.get("sku")):
            ordered = 0 if order.get("cancelled") is True else line.get("ordered")
            figures = [figure if _is_integer(figure) else MAX_NUMBER for figure in (ordered, line.get("sent") or 0)]
            sku = str(line["sku"])
            units[sku] = units.get(sku, 0) + max(0, *figures)
    return units


def _is_integer(value: object) -> TypeGuard[int]:
    return type(value) is int and abs(value) <= MAX_NUMBER


def _is_text(value: object) -> bool:
    """Many marketplaces have integers as ids."""
    try:
        return _is_integer(value) or (isinstance(value, str) and 0 < len(value.encode()) <= MAX_TEXT_BYTES)
    except UnicodeEncodeError:
        return False


def _integer(fields: dict[str, object], name: str) -> int:
    value = fields.get(name)
    if not _is_integer(value):
        raise Rejected(f"{name} must be an integer of at most {MAX_NUMBER}, not {value!a:.40}")
    return value


def _text(fields: dict[str, object], name: str) -> str:
    value = fields.get(name)
    if not _is_text(value):
        raise Rejected(f"{name} must be text of 1 to {MAX_TEXT_BYTES} bytes, not {value!a:.40}")
    return str(value)
