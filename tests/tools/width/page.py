"""Writes a run's worst figures into the benchmarks page."""

import datetime
import subprocess
from pathlib import Path

from .figure import Figure
from .report import time_of, to_floor
from .rows import ROWS
from .runner import Settings

BEGIN = "<!-- width -->\n"
END = "<!-- end -->"
# So many rows are shown for each latency.
WORST = 6
# The figures that take more than this many times their floor are counted.
FAR = 10


def times_floor(figure: Figure) -> float:
    return figure.seconds / figure.floor_seconds if figure.floor_seconds else 0


def worst(figures: list[Figure]) -> list[Figure]:
    """The worst figure of each of the worst rows."""
    by_row: dict[str, Figure] = {}
    for figure in sorted(figures, key=times_floor, reverse=True):
        by_row.setdefault(figure.row, figure)
    return list(by_row.values())[:WORST]


def block(figures: list[Figure], settings: Settings) -> str:
    descriptions = {row.name: row.description for row in ROWS}
    lines = ["| latency | what | interface | store | time | times its floor |", "|---|---|---|---|---|---|"]
    counts = []
    for latency in settings.latencies:
        compared = [figure for figure in figures if figure.latency_ms == latency and figure.floor_seconds]
        far = sum(times_floor(figure) > FAR for figure in compared)
        counts.append(f"{far} of {len(compared)} with {latency} ms")
        for one in worst(compared):
            what = f"`{one.row}` {descriptions[one.row]}"
            floor = f"{to_floor(one).removesuffix('x')} ({one.floor})"
            lines.append(f"| {latency} ms | {what} | {one.interface} | {one.size} | {time_of(one)} | {floor} |")
    build = subprocess.check_output([settings.programs / "catalog-raft", "--version"], text=True).strip()
    return "\n".join(
        [
            *lines,
            "",
            f"- **Figures above {FAR} times their floor:** {', and '.join(counts)} of latency",
            f"- **Build:** {build}, measured on {datetime.datetime.now(datetime.timezone.utc).date()}",
            f"- **Command:** `make bench ONLY=width SEED={settings.seed}`\n",
        ]
    )


def fill(page: Path, figures: list[Figure], settings: Settings) -> None:
    """Replaces the page's block as a whole."""
    before, _, rest = page.read_text().partition(BEGIN)
    _, end, after = rest.partition(END)
    if not end:
        raise SystemExit(f"{page} has no block from {BEGIN.strip()} to {END}")
    page.write_text(before + BEGIN + block(figures, settings) + END + after)
