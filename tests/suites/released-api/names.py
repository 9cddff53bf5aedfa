"""Fails if a released name is missing: `names.py python oscar javascript chart`.

`--print FOLDER` prints the names of the sources in that folder instead, for `pin-names`. Each line of a list has an
owner and some of its names. A name that ends in `?` is optional. A required name may become optional, but not the
other way round.
"""

import argparse
import sys
import textwrap
from collections import defaultdict
from collections.abc import Iterable, Iterator
from pathlib import Path

import chart_names
import javascript_names
import oscar_names
import python_names

HERE = Path(__file__).resolve().parent
SUBJECTS = {
    "chart": chart_names.names,
    "javascript": javascript_names.names,
    "oscar": oscar_names.names,
    "python": python_names.names,
}


def lines(names: Iterable[tuple[str, str]]) -> Iterator[str]:
    owners = defaultdict(list)
    for owner, name in sorted(set(names)):
        owners[owner].append(name)
    for owner, own in owners.items():
        for part in textwrap.wrap(" ".join(own), 140, break_long_words=False, break_on_hyphens=False):
            yield f"{owner}: {part}"


def missing(subject: str) -> Iterator[tuple[str, str]]:
    present = set(SUBJECTS[subject](HERE.parents[2]))
    for line in (HERE / f"names/{subject}.txt").read_text().splitlines():
        owner, names = line.split(": ")
        yield from ((owner, name) for name in names.split() if not {(owner, name), (owner, f"{name}?")} & present)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("subjects", nargs="+", choices=SUBJECTS)
    parser.add_argument("--print", type=Path, metavar="FOLDER")
    arguments = parser.parse_args()
    if arguments.print:
        print(*lines(name for subject in arguments.subjects for name in SUBJECTS[subject](arguments.print)), sep="\n")
    elif gone := list(lines(name for subject in arguments.subjects for name in missing(subject))):
        sys.exit("\n".join(["these names are released, and must stay:", *gone]))


if __name__ == "__main__":
    main()
