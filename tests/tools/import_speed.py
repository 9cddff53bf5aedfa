"""Times imports, plans and undos of catalogctl, each against a new throw-away store.

Usage: python3 tests/tools/import_speed.py PROGRAMS EARLIER_CATALOGCTL [ROUNDS]

PROGRAMS is a folder of release builds. EARLIER_CATALOGCTL is the program of the release to compare with.
"""

import os
import statistics
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

PRICES = 50_000
# The seconds and the megabytes of each run, by its name.
results: dict[str, list[tuple[float, float]]] = defaultdict(list)


@contextmanager
def store(programs: Path) -> Iterator[str]:
    command = [str(programs / "cluster-config"), "dev", "--currency", "EUR"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as server:
        try:
            assert server.stdout
            yield server.stdout.readline().strip()
        finally:
            server.terminate()


def measure(name: str, program: Path, address: str, *arguments: str | Path) -> None:
    with tempfile.TemporaryFile("w+") as errors:
        began = time.monotonic()
        child = subprocess.Popen(
            [program, "-a", address, *arguments], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=errors
        )
        _, status, usage = os.wait4(child.pid, 0)
        seconds = time.monotonic() - began
        errors.seek(0)
        if status != 0:
            sys.exit(f"{name} has failed:\n{errors.read()}")
    results[name].append((seconds, usage.ru_maxrss * 1024 / 1e6))
    print(f"{name}: {seconds:.2f} s", file=sys.stderr)


def write(path: Path, header: str, row: str, count: int) -> Path:
    with path.open("w") as file:
        file.write(header + "\n")
        file.writelines(row.format(n=n, price=10 + n % 90) + "\n" for n in range(1, count + 1))
    return path


def run_round(programs: Path, earlier: Path, folder: Path) -> None:
    ctl = programs / "catalogctl"
    for rows in (100_000, 1_000_000):
        native = write(folder / "own.csv", "item_number,title,topic,cost,quantity", "{n},Book {n},t,{price},5", rows)
        for name, program in (("earlier release", earlier), ("this build", ctl)):
            with store(programs) as address:
                measure(f"import of {rows:,} native rows, {name}", program, address, "import", native)
    shop = write(folder / "shop.csv", "SKU,Name,Price,Stock", "S{n},Book {n},{price}.00,5", PRICES)
    prices = write(folder / "prices.csv", "SKU,Price", "S{n},{price}.50", PRICES)
    with store(programs) as address:
        measure(f"import of {PRICES:,} new items", ctl, address, "import", shop)
        measure(f"plan of {PRICES:,} prices", ctl, address, "import", prices, "--existing", "prices", "--preview")
        measure(f"import of {PRICES:,} prices", ctl, address, "import", prices, "--existing", "prices")
        measure(f"undo of {PRICES:,} prices", ctl, address, "undo", prices, "--yes")


def main() -> None:
    if len(sys.argv) not in (3, 4):
        sys.exit(__doc__)
    for _ in range(int(sys.argv[3]) if len(sys.argv) == 4 else 3):
        with tempfile.TemporaryDirectory() as folder:
            run_round(Path(sys.argv[1]), Path(sys.argv[2]), Path(folder))
    for name, runs in results.items():
        seconds = statistics.median(seconds for seconds, _ in runs)
        print(f"{name}: median {seconds:.2f} s, at most {max(memory for _, memory in runs):.0f} MB")


if __name__ == "__main__":
    main()
