#!/usr/bin/env python3
"""Prints the licences of everything linked into the given packages, including C and C++ code that crates bundle."""

import json
import re
import subprocess
import sys
from collections import defaultdict
from pathlib import Path

NOTICE = re.compile(r"(licen[sc]e|copying|copyright|notice|unlicense)(?!.*\.(rs|py|sh|c|h)$)", re.IGNORECASE)
INTRODUCTION = """The programs contain these libraries. Where one offers a choice that includes Apache-2.0, as RocksDB
does, it is used under that licence. Their unmodified sources are the published crates of these names and versions.
All notices that come with them follow the list, also those of parts that are not linked, such as the tools of LZ4.

The Rust standard library: MIT OR Apache-2.0; The Rust Project Developers"""


def output(*command: str) -> str:
    return subprocess.check_output(command, encoding="utf-8")


def main(packages: list[str]) -> None:
    selected = [f"--package={name}" for name in packages]
    tree = output("cargo", "tree", "--locked", "--edges=normal,no-proc-macro", "--prefix=none", *selected)
    linked = {" ".join(line.split()[:2]) for line in tree.splitlines()}
    host = output("rustc", "--print=host-tuple").strip()
    metadata = json.loads(output("cargo", "metadata", "--locked", "--format-version=1", f"--filter-platform={host}"))

    print(INTRODUCTION)
    files_by_text: dict[str, list[str]] = defaultdict(list)
    for crate in metadata["packages"]:
        name = f"{crate['name']} v{crate['version']}"
        if name not in linked or crate["source"] is None:
            continue
        print(f"{name}:", "; ".join(filter(None, [crate["license"], *crate["authors"], crate["repository"]])))
        folder = Path(crate["manifest_path"]).parent
        for path in sorted(folder.rglob("*")):
            if NOTICE.match(path.name) and path.is_file():
                text = path.read_text(encoding="utf-8", errors="replace").strip()
                files_by_text[text].append(f"{name}: {path.relative_to(folder)}")
    for text, files in files_by_text.items():
        print("", "=" * 80, *files, "-" * 80, text, sep="\n")


if __name__ == "__main__":
    main(sys.argv[1:])
