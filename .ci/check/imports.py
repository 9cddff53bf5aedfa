"""Fails unless every import of the product points down: between top folders, inside a replica, and between files.

ARCHITECTURE.md and docs/contributor/extending.md describe the layers.
"""

import json
import subprocess
import sys
from collections.abc import Iterator
from graphlib import CycleError, TopologicalSorter
from pathlib import Path
from typing import Any

from rust_imports import Crate, Module

# The top folders, from the top down. A package may import those of its own folder, and of the folders after it.
FOLDERS = ["cluster-config", "frontend", "order", "catalog-raft", "common"]
# These packages talk to no other server, and import only each other.
PURE = {"catalog-model", "catalog-rules", "http-api", "import-plan", "item-files", "money", "plain-text"}
PURE |= {"report-files", "snapshot-file"}
# The modules of a replica, from the top down.
REPLICA = [
    "replica",
    "serve",
    "metrics_page seed new_store aside restore halt rescue recover work_folder",
    "group",
    "network",
    "log",
    "state",
    "disk",
    "raft metrics threads planted_bug build_id",
]


def top_folder(path: str) -> str:
    return Path(path).relative_to(Path.cwd()).parts[0]


def package_faults(package: dict[str, Any]) -> Iterator[str]:
    name, own = package["name"], top_folder(package["manifest_path"])
    if own not in FOLDERS:
        yield f"{name} is in the top folder {own}: move it into one of {', '.join(FOLDERS)}"
        return
    for other in package["dependencies"]:
        if "path" not in other or other["kind"] == "dev":
            continue
        folder = top_folder(other["path"])
        if folder not in FOLDERS[FOLDERS.index(own) :]:
            yield f"{name} in {own}/ must not import {other['name']} from {folder}/: move what both need further down"
        elif name in PURE and other["name"] not in PURE:
            yield f"{name} talks to no server, and must not import {other['name']}"


def layer_faults(replica: Crate) -> Iterator[str]:
    depths: dict[Module, int] = {(name,): depth for depth, line in enumerate(REPLICA) for name in line.split()}
    for module, file in replica.files.items():
        for other in sorted(replica.imports(module)):
            if depths.get(other[:1], len(REPLICA)) < depths.get(module[:1], 0):
                yield f"{file} imports {other[0]}, which stands above it"


def cycles(crate: Crate) -> Iterator[str]:
    graph = {module: crate.imports(module) for module in crate.files}
    while True:
        try:
            TopologicalSorter(graph).prepare()
            return
        except CycleError as error:
            cycle = error.args[1][::-1]
            yield "these files import each other: " + " -> ".join(str(crate.files[module]) for module in cycle)
            graph[cycle[0]].remove(cycle[1])


def main() -> int:
    metadata = subprocess.check_output(["cargo", "metadata", "--locked", "--no-deps", "--format-version", "1"])
    packages = [one for one in json.loads(metadata)["packages"] if top_folder(one["manifest_path"]) != "tests"]
    faults: list[str] = []
    for package in packages:
        crate = Crate(Path(package["manifest_path"]).relative_to(Path.cwd()).with_name("src"))
        faults += package_faults(package)
        faults += cycles(crate)
        faults += layer_faults(crate) if package["name"] == "catalog-raft" else []
    for fault in faults:
        print(fault, file=sys.stderr)
    if not faults:
        print(f"imports: all point down, in {len(packages)} packages")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
