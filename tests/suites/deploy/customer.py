"""Runs the example of "Go live", and keeps buying with its client. Only the library retries: any error ends it."""

import itertools
import runpy
import sys
import time
from pathlib import Path

store = runpy.run_path("example.py")["store"]
for count in itertools.count():
    if Path("stop").exists():
        break
    key, began = f"{sys.argv[1]}-{count}", time.monotonic()
    store.orders.create([{"item_number": 1, "quantity": 1}], key=key)
    for name, line in [("sold", key), ("times", round((time.monotonic() - began) * 1000))]:
        with open(name, "a") as file:
            file.write(f"{line}\n")
    time.sleep(0.2)
