"""What the connector remembers between runs. It grows with the catalogue and with open problems, not with orders."""

import fcntl
import json
import os
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import TypedDict


class KnownItem(TypedDict):
    sku: str | None
    offer: int
    tracked: bool
    # What one unit takes out of stock, by item number: a kit's parts, or else the item itself.
    takes: dict[str, int]


class Unrecorded(TypedDict):
    reason: str
    # What is kept off the marketplace meanwhile, by SKU.
    units: dict[str, int]
    # Whether the next run tries it again. Otherwise it is set aside until it changes.
    is_due: bool


@dataclass
class State:
    """Work is noted here before a cursor passes it, so the state can be saved wherever a run fails."""

    # When the marketplace was last asked for changes, and what it listed: orders with their fingerprints, and SKUs.
    asked_at: int = 0
    seen_orders: dict[str, str] = field(default_factory=dict)
    seen_listings: list[str] = field(default_factory=list)
    unrecorded: dict[str, Unrecorded] = field(default_factory=dict)

    # The store's items by number, and the SKUs among them that unmatched lines have not been tried with.
    item_cursor: str | None = None
    items: dict[str, KnownItem] = field(default_factory=dict)
    new_skus: list[str] = field(default_factory=list)

    # The SKUs to publish, those for which that has failed with the reason, and the withheld units by item number.
    outdated: list[str] = field(default_factory=list)
    unpublished: dict[str, str] = field(default_factory=dict)
    withheld: dict[str, int] = field(default_factory=dict)

    def start_again(self) -> None:
        """Makes the next run report every order and publish every listing."""
        vars(self).update(vars(State(unrecorded=self.unrecorded)))


@contextmanager
def opened(path: Path) -> Iterator[State]:
    """Waits until no other thread or process has the file, and saves the state afterwards, also after an error."""
    with open(f"{path}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        state = State(**json.loads(path.read_text())) if path.exists() else State()
        try:
            yield state
        finally:
            with open(f"{path}.new", "w") as file:
                file.write(json.dumps(vars(state)))
                file.flush()
                os.fsync(file.fileno())
            os.replace(file.name, path)
