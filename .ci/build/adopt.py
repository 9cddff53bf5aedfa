"""Lets this clone use what another clone has built: python3 adopt.py OTHER_CLONE PROFILE_FOLDER PACKAGE...

Cargo names a workspace's crates the same in every clone, and judges them by the times of their files alone. So each
file that equals the other clone's gets that file's time, and every other file the present time. Cargo then builds
again exactly what it would build in the other clone if the differing files had been edited there.

That is wrong for a crate that has recorded a path into the other clone. Those lose their fingerprints.
"""

import filecmp
import os
import shutil
import sys
from collections.abc import Iterator
from pathlib import Path

NO_SOURCES = {".git", "run"}


def sources(clone: Path) -> Iterator[Path]:
    for folder, subfolders, names in os.walk(clone):
        if Path(folder) == clone:
            subfolders[:] = [name for name in subfolders if name not in NO_SOURCES]
        yield from (Path(folder, name) for name in names if not Path(folder, name).is_symlink())


def is_portable(dependencies: Path, clone: Path) -> bool:
    """Whether rustc's list of dependencies has only files of the crate's package. Cargo stores others by full path."""
    lines = dependencies.read_text().splitlines()
    if any(line.startswith("# env-dep:CARGO_MANIFEST_") for line in lines):
        return False
    names = [line.removesuffix(":") for line in lines if line.endswith(":") and not line.startswith("#")]
    if not names or any(os.path.isabs(name) for name in names):
        return False
    files = [(clone / name).resolve() for name in names]
    package = next((folder for folder in files[0].parents if (folder / "Cargo.toml").exists()), None)
    return package is not None and all(file.is_relative_to(package) for file in files)


def adopt(clone: Path, other: Path, profile: Path, packages: set[str]) -> None:
    lists = {file.stem.rpartition("-")[2]: file for file in (profile / "deps").glob("*.d")}
    for fingerprint in (profile / ".fingerprint").iterdir():
        package, _, unit = fingerprint.name.rpartition("-")
        if package in packages and not (unit in lists and is_portable(lists[unit], clone)):
            shutil.rmtree(fingerprint)
    for file in sources(clone):
        twin = other / file.relative_to(clone)
        if twin.is_file() and filecmp.cmp(file, twin, shallow=False):
            os.utime(file, ns=(file.stat().st_atime_ns, twin.stat().st_mtime_ns))
        else:
            file.touch()


if __name__ == "__main__":
    adopt(Path.cwd().resolve(), Path(sys.argv[1]), Path(sys.argv[2]), set(sys.argv[3:]))
