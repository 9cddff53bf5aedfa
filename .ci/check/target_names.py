"""Fails if a library, program or test of the workspace has the name of a dependency.

`cargo clean -p` finds a package's files by the names of its targets. When another clone has used the target folder
(.ci/build/with-target), it would delete that dependency too, and everything that uses it would be compiled again.
"""

import json
import re
import subprocess
import sys
from pathlib import Path


def main() -> int:
    metadata = subprocess.check_output(["cargo", "metadata", "--locked", "--no-deps", "--format-version", "1"])
    # In the lock file, only dependencies have a source.
    locked = re.findall(r'^name = "(.+)"\nversion = .*\nsource = ', Path("Cargo.lock").read_text(), re.MULTILINE)
    dependencies = {name.replace("-", "_") for name in locked}
    clashes = [
        f"{package['name']}: rename the target {target['name']}, which has the name of a dependency"
        for package in json.loads(metadata)["packages"]
        for target in package["targets"]
        if target["name"].replace("-", "_") in dependencies
    ]
    for clash in clashes:
        print(clash, file=sys.stderr)
    return 1 if clashes else 0


if __name__ == "__main__":
    sys.exit(main())
