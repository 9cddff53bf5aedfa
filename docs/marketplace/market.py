"""What the connector needs of a marketplace. You write a class with these methods, using the marketplace's API."""

from collections.abc import Iterable
from typing import Any, Protocol

Json = dict[str, Any]


class Rejected(Exception):
    """One order or one listing is at fault. Every other exception counts as an outage."""


class Market(Protocol):
    """Times are whole seconds since the Unix epoch, by the marketplace's clock."""

    def now(self) -> int:
        """The marketplace's time. Yours will do, if it is right to a minute."""

    def orders(self, changed_since: int) -> Iterable[Json]:
        """All orders that have changed at or after that time. Pass a malformed one on, instead of raising."""

    def order(self, number: str) -> Json:
        """The order in the same form, as it is now: never from a cache. Raises `Rejected` if there is none."""

    def listed_skus(self, changed_since: int) -> Iterable[str]:
        """The listings that were created, or got their SKU, at or after that time."""

    def set_quantity(self, sku: str, quantity: int) -> None:
        """Ignores a SKU that is not listed. Raises `Rejected` if the marketplace refuses this listing."""
