"""Fails if `make test` or `cargo install` would compile a dependency again, because it gets other features."""

import re
import subprocess
import sys
from pathlib import Path


def resolved(*selection: str) -> set[tuple[str, str, bool]]:
    """Each package with its features, and whether it is for a macro or a build script, which cargo keeps apart."""
    command = ["cargo", "tree", "--locked", "--charset", "ascii", "--color", "never", "--format", "{p};{f};"]
    found = set()
    # The indentation of the outermost macro or list of build dependencies above the present line.
    host_from: int | None = None
    for line in subprocess.check_output([*command, *selection], text=True).splitlines():
        text = line.lstrip("|`- ")
        # A heading is as far indented as its package, but has to count as lying below it.
        indent = len(line) - len(text) + text.startswith("[")
        if host_from is not None and indent <= host_from:
            host_from = None
        if host_from is None and (text == "[build-dependencies]" or "(proc-macro)" in text):
            host_from = indent
        if ";" in text:
            package, features, _ = text.rsplit(";", 2)
            found.add((package, features, host_from is not None))
    return found


def main() -> int:
    [names] = re.findall(r"^packages=\((.*)\)$", Path(".ci/build/programs").read_text(), re.MULTILINE)
    tests = resolved("--edges", "normal,build,dev", "--workspace")
    wanted = {(package, is_host): features for package, features, is_host in tests}
    crates = set()
    for name in names.split():
        # `cargo install` resolves each program alone. If each agrees with the tests, so do all five together.
        program = resolved("--edges", "normal,build", f"--package={name}")
        crates |= program
        for package, features, is_host in sorted(program - tests):
            missing = sorted(set(wanted.get((package, is_host), "").split(",")) - set(features.split(",")))
            table = "build-dependencies" if is_host else "dependencies"
            print(
                f"{package} would be compiled twice, because {name} alone does not turn on {', '.join(missing)}: "
                f"add that to [{table}] in common/workspace-hack/Cargo.toml",
                file=sys.stderr,
            )
    if crates - tests:
        return 1
    print(f"features: the five programs and the tests share all {len(crates)} crates")
    return 0


if __name__ == "__main__":
    sys.exit(main())
