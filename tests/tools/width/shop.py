"""A dev store with a seeded catalogue and a year of orders."""

import itertools
import random
import subprocess
import tempfile
from collections import Counter
from collections.abc import Iterator
from contextlib import closing, contextmanager
from datetime import date, timedelta
from pathlib import Path

from . import seed
from .api import Api, Json
from .ledger import Ledger

YEAR = 365
DAY_SECONDS = 86_400
ORDERS_PER_RETURN = 100


class Shop:
    """`api` reaches the store directly. Rows use it to prepare an operation and to check its effect."""

    def __init__(self, api: Api, programs: Path, folder: Path, size: seed.Size, seed_number: int) -> None:
        self.api = api
        self.programs = programs
        self.folder = folder
        self.size = size
        self.dice = random.Random(seed_number)
        self.items = seed.make_items(self.dice, size.items)
        self.goods = [item for item in self.items if "parts" not in item]
        self.ledger = Ledger(self.items)
        self.orders_of = Counter[str]()
        self._serials = itertools.count(1)
        self.first_day = self._advance(0)
        self.last_day = self.first_day + timedelta(YEAR - 1)

    def serial(self) -> int:
        """A number that no earlier call has returned."""
        return next(self._serials)

    def key(self) -> str:
        return f"width-{self.serial()}"

    def new_cost(self) -> int:
        """A price above all that any item has had."""
        return 10_000 + self.serial()

    def any_item(self) -> Json:
        return self.dice.choice(self.goods)

    def file(self, lines: list[str], extension: str = "csv") -> str:
        path = self.folder / f"{self.key()}.{extension}"
        path.write_text("\n".join(lines) + "\n")
        return str(path)

    def load(self) -> None:
        self.api.send("PATCH", "/v1/shop", {"shipments": True})
        for code in seed.LOCATIONS[1:]:
            self.api.send("PUT", f"/v1/locations/{code}", {})
        self.api.put_items(self.items)
        steps = min(YEAR, self.size.orders // 50)
        for step in range(steps):
            self._sell(share(self.size.orders, step, steps))
            self._advance(share(YEAR, step, steps))
        self.ledger.index()
        self.wait_for_indexes()

    def wait_for_indexes(self) -> None:
        self.api.latest("/v1/sales")

    def _advance(self, days: int) -> date:
        clock = self.api.send("POST", "/v1/test/clock", {"advance_seconds": days * DAY_SECONDS})
        return date.fromisoformat(clock["time"][:10])

    def _sell(self, count: int) -> None:
        orders = [seed.make_order(self.dice, self.size) for _ in range(count)]
        for sent, order in zip(orders, self.api.place_orders(orders), strict=True):
            day = date.fromisoformat(order["time"][:10])
            location = sent["locations"][0]
            self.orders_of[sent["customer"]] += 1
            self.ledger.add(day, location, order["lines"])
            if self.dice.randrange(ORDERS_PER_RETURN) == 0:
                self.api.send("POST", f"/v1/orders/{order['id']}/returns", {})
                self.ledger.add(day, location, order["lines"], sign=-1)


def share(total: int, step: int, steps: int) -> int:
    return total * (step + 1) // steps - total * step // steps


@contextmanager
def dev_store(programs: Path) -> Iterator[str]:
    command = [str(programs / "cluster-config"), "dev", "--currency", "EUR"]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as server:
        try:
            assert server.stdout
            url = server.stdout.readline().strip()
            if not url:
                raise RuntimeError("the dev store has not started: see its message above")
            yield url
        finally:
            server.terminate()


@contextmanager
def open_shop(programs: Path, size: seed.Size, seed_number: int) -> Iterator[Shop]:
    with dev_store(programs) as url, closing(Api(url)) as api, tempfile.TemporaryDirectory() as folder:
        yield Shop(api, programs, Path(folder), size, seed_number)
