"""The command line."""

import argparse
import shutil
import signal
import sys
from pathlib import Path

from . import page, report
from .figure import load
from .rows import ROWS
from .runner import Settings, run
from .seed import SIZES
from .task import INTERFACES

CLIENTS = Path(__file__).parents[3] / "frontend/clients"


def parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser("tests/tools/width/run", description="Times each feature through each interface.")
    add = parser.add_argument
    add("programs", nargs="?", type=Path, help="the folder of the programs to measure")
    add("--libraries", type=Path, default=CLIENTS, help="the folder that has python and javascript")
    add("--rows", help="comma-separated names; default: all")
    add("--interfaces", help=f"some of {','.join(INTERFACES)}")
    add("--sizes", default="small,large", help=f"some of {','.join(SIZES)}; default: small,large")
    add("--latencies", default="0,50", help="added round trips in milliseconds; default: 0,50")
    add("--seed", type=int, default=1, help="decides the data")
    add("--limit", type=float, default=15, help="the seconds after which an operation is given up; default: 15")
    add("--check", action="store_true", help="takes one sample of each figure, and fails if one is over the limit")
    add("--everything", action="store_true", help="also runs the long rows on the large store with latency")
    add("--json", type=Path, help="writes the figures to this file")
    add("--docs", type=Path, metavar="PAGE", help="writes the worst figures into this page, unless a row fails")
    add("--show", type=Path, nargs="+", metavar="JSON", help="prints a run, or two side by side, and measures nothing")
    add("--list", action="store_true", help="prints the rows, and measures nothing")
    return parser


def chosen(text: str | None, known: list[str]) -> list[str]:
    """Returns those of `known` that `text` names, or all."""
    names = text.split(",") if text else known
    for name in set(names) - set(known):
        sys.exit(f"{name} is unknown: choose from {','.join(known)}")
    return [name for name in known if name in names]


def main() -> int:
    options = parser().parse_args()
    if options.list:
        print(report.columns([[row.name, row.description] for row in ROWS], texts=2))
        return 0
    if options.show:
        runs = [load(path) for path in options.show]
        print(report.table(runs[0]) if len(runs) == 1 else report.comparison(runs[0], runs[-1]))
        return 0
    if options.programs is None or not (options.programs / "cluster-config").is_file():
        sys.exit("name a folder with the store's programs, such as run/built")
    interfaces = chosen(options.interfaces, INTERFACES)
    for interface, program in [("page", "chromedriver"), ("javascript", "node")]:
        if interface in interfaces and not shutil.which(program):
            print(f"the interface {interface} is skipped, because {program} is not installed", file=sys.stderr)
            interfaces.remove(interface)
    names = chosen(options.rows, [row.name for row in ROWS])
    settings = Settings(
        programs=options.programs.resolve(),
        libraries=options.libraries.resolve(),
        rows=[row for row in ROWS if row.name in names],
        interfaces=interfaces,
        sizes=chosen(options.sizes, list(SIZES)),
        latencies=[int(text) for text in options.latencies.split(",")],
        seed=options.seed,
        limit=options.limit,
        once=options.check,
        everything=options.everything,
        json=options.json,
    )
    # Stop the children after SIGTERM too.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    figures = run(settings)
    print(report.table(figures))
    if any(figure.error or (figure.is_over and options.check) for figure in figures):
        return 1
    if options.docs:
        page.fill(options.docs, figures, settings)
    return 0


if __name__ == "__main__":
    sys.exit(main())
