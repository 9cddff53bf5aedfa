"""Writes one order to the store, and tells a bad order from a store that takes none."""

import logging

from splitting import MAX_LINES, MAX_LINES_OF_KITS, part_number, split
from translation import Report

from catalog_store import NoSuchOrder, Refused, Store, TooManyRows, VersionConflict, types

CHANNEL = "bazaar"
# Any other order would get these refusals too.
OUTAGES = {"expired", "method-not-allowed", "not-found", "tls-needed", "upgrade-required"}

log = logging.getLogger("connector")


def stored_parts(store: Store, number: str) -> list[types.ReportedOrder]:
    parts: list[types.ReportedOrder] = []
    while True:
        try:
            parts.append(store.channels.get(CHANNEL, part_number(number, len(parts)), read="linearizable")["reported"])
        except NoSuchOrder:
            return parts


def is_outage(error: Refused) -> bool:
    return error.status in (401, 403) or error.code in OUTAGES


def record(store: Store, report: Report, stored: list[types.ReportedOrder]) -> None:
    """Replaces what is stored, whatever its version, so the report must be the newer one."""
    try:
        _record_parts(store, report, stored, MAX_LINES)
    except TooManyRows:
        _record_parts(store, report, stored_parts(store, report.number), MAX_LINES_OF_KITS)


def _record_parts(store: Store, report: Report, stored: list[types.ReportedOrder], room: int) -> None:
    for index, part in enumerate(split(report, stored, room)):
        options = part.options.copy()
        if index < len(stored):
            options["version"] = max(options["version"], stored[index].version)
        try:
            order = store.channels.report(CHANNEL, part.number, part.lines, **options)
        except VersionConflict:  # It has changed, and its time has not.
            options["version"] += 1
            order = store.channels.report(CHANNEL, part.number, part.lines, **options)
        _log_warnings(order)


def _log_warnings(order: types.Order) -> None:
    for warning in order.warnings or []:
        log.warning("order %r, item %s: %s: %s", order.reference, warning.item_number, warning.code, warning.detail)
    for line in order["reported"].lines:
        if line.unmatched:
            message = "order %r: line %r takes no stock, and sales show its amount as unmatched: no item has the SKU %r"
            log.warning(message, order.reference, line.id, line.sku)
