"""Divides a large order into parts, each of which is an order in the store: `1042`, `1042 (part 2)` and so on.

The store keeps the shipped units of a line that disappears, so a line that moved to another part would count twice.
The stored parts say where each line is, so this holds even if the connector's file is lost.
"""

import re
from collections import Counter

from market import Rejected
from translation import Report

from catalog_store import params, types

MAX_LINES = 100
# An order has at most 300 rows, and a line with a kit can make 60.
MAX_LINES_OF_KITS = 5
MAX_NUMBER_CHARACTERS = 240


def part_number(number: str, index: int) -> str:
    if number in (".", "..") or len(number) > MAX_NUMBER_CHARACTERS or whole_number(number) != number:
        raise Rejected(f"its number is . or .., has over {MAX_NUMBER_CHARACTERS} characters, or looks like a part's")
    return f"{number} (part {index + 1})" if index else number


def whole_number(number: str) -> str:
    return re.sub(r" \(part \d+\)$", "", number)


def split(report: Report, stored: list[types.ReportedOrder], room: int) -> list[Report]:
    """Has a part for each stored one, even if it is empty now. A part with `room` lines gets no new ones."""
    groups = _grouped(report.lines, stored, room)
    amounts = [sum(line["total"] or 0 for line in lines if line["quantity"] > 0) for lines in groups]
    discount_left = report.options.get("discount") or 0
    parts = []
    for index, lines in enumerate(groups):
        amount_left = sum(amounts[index:])
        share = discount_left * amounts[index] // amount_left if amount_left else discount_left
        discount_left -= share
        options = report.options.copy()
        options["discount"] = share or None
        parts.append(Report(part_number(report.number, index), lines, options))
    return parts


def _grouped(
    lines: list[params.ReportLine], stored: list[types.ReportedOrder], room: int
) -> list[list[params.ReportLine]]:
    known = [(line, index) for index, part in enumerate(stored) for line in part.kept or []]
    known += [(line, index) for index, part in enumerate(stored) for line in part.lines]
    part_of_id = {line.id: index for line, index in known}
    part_of_sku = {line.sku: index for line, index in known if line.sku}
    sizes = Counter(part_of_id[line["id"]] for line in lines if line["id"] in part_of_id)
    groups: list[list[params.ReportLine]] = [[] for _ in stored] or [[]]
    for line in lines:
        index = part_of_id.get(line["id"])
        if index is None:
            # A new line may continue one that was split or merged, which the store sees only within a part.
            candidates = [part_of_sku.get(line.get("sku") or "", 0), *range(len(groups) + 1)]
            index = next(candidate for candidate in candidates if sizes[candidate] < room)
            sizes[index] += 1
        if index == len(groups):
            groups.append([])
        groups[index].append(line)
    return groups
