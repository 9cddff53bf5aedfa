"""Makes the calls that arrive on standard input with the Python library, and times them. See library.py."""

import json
import sys
import time
from collections.abc import Iterator
from operator import attrgetter

from catalog_store import Store


def main() -> None:
    store = Store(sys.argv[1:])
    for line in sys.stdin:
        call = json.loads(line)
        began = time.perf_counter()
        result = attrgetter(call["method"])(store)(*call["arguments"], **call["options"])
        if isinstance(result, Iterator):
            result = sum(1 for _ in result)
        seconds = time.perf_counter() - began
        if call["counted"]:
            result = len(getattr(result, call["counted"]))
        print(json.dumps({"seconds": seconds, "result": result}, default=vars), flush=True)


if __name__ == "__main__":
    main()
