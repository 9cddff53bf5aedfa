"""Runs catalogctl as a script would."""

import os
import subprocess
import tempfile

from .shop import Shop
from .stopwatch import Stopwatch


def catalogctl(shop: Shop, url: str, arguments: list[object], stopwatch: Stopwatch | None = None) -> bytes:
    """Returns what the command has printed to standard output."""
    command = [str(shop.programs / "catalogctl"), "--address", url, *map(str, arguments)]
    environment = {name: value for name, value in os.environ.items() if not name.startswith("CATALOG_STORE_")}
    environment["XDG_STATE_HOME"] = str(shop.folder)
    with tempfile.TemporaryFile() as output:
        done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.PIPE, env=environment)
        if stopwatch:
            stopwatch.stop()
        if done.returncode != 0:
            raise RuntimeError(f"catalogctl has exited with {done.returncode}: {done.stderr.decode()[-400:]}")
        output.seek(0)
        return output.read()
