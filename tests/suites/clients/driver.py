"""Makes the calls that arrive on standard input with the Python library: python3 driver.py blocking|asyncio"""

import asyncio
import dataclasses
import inspect
import json
import sys
from functools import reduce
from typing import Any

import catalog_store
from catalog_store import AsyncStore, Store


def plain(value: Any) -> Any:
    if not isinstance(value, Exception):
        return dataclasses.asdict(value)
    names = ("key", "code", "problem", "lines", "request_id", "headers")
    members = {name: getattr(value, name, None) for name in names}
    return {"classes": [kind.__name__ for kind in type(value).__mro__], "message": str(value), **members}


class Driver:
    store: Store | AsyncStore
    entries: Any = None

    def finish(self, result: Any) -> Any:
        return loop.run_until_complete(result) if inspect.isawaitable(result) else result

    def take(self) -> list[Any]:
        try:
            return [self.finish(anext(self.entries)) if inspect.isasyncgen(self.entries) else next(self.entries)]
        except (StopIteration, StopAsyncIteration):
            return []

    def call(self, name: str, arguments: list[Any], options: dict[str, Any]) -> Any:
        if name == "Store":
            self.store = (AsyncStore if sys.argv[1] == "asyncio" else Store)(*arguments, **options)
            return repr(self.store) + repr(vars(self.store))
        if name == "next":
            return self.take()
        if name in ("sellable_units", "sign_webhook", "verify_webhook"):
            return getattr(catalog_store, name)(*arguments, **options)
        store = self.store.with_timeout(options.pop("timeout")) if "timeout" in options else self.store
        method: Any = reduce(getattr, name.split("."), store)
        options = {"from_" if option == "from" else option: value for option, value in options.items()}
        result = self.finish(method(*arguments, **options))
        if inspect.isgenerator(result) or inspect.isasyncgen(result):
            if inspect.isasyncgen(self.entries):
                self.finish(self.entries.aclose())
            self.entries = result
            return None
        return result


loop, driver = asyncio.new_event_loop(), Driver()
for line in sys.stdin:
    try:
        response = {"result": driver.call(*json.loads(line))}
    except Exception as error:
        response = {"error": error}
    print(json.dumps(response, default=plain), flush=True)
loop.run_until_complete(loop.shutdown_asyncgens())
