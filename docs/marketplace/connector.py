"""Joins a marketplace to the store. Call `sync` on a timer, and whenever the marketplace notifies you.

`path` is the file in which the connector keeps its state. Calls with the same file wait for each other.
"""

from dataclasses import dataclass
from pathlib import Path

from intake import Intake
from market import Market
from publishing import follow_items, publish
from state import State, opened

from catalog_store import CursorGone, Store

# How late the marketplace may list a change.
OVERLAP_SECONDS = 600


@dataclass(frozen=True)
class Problems:
    """What is still open after a run: order numbers or SKUs, each with the reason."""

    set_aside: dict[str, str]
    postponed: dict[str, str]
    unpublished: dict[str, str]
    # Whether the store is closed after a restore, so that no quantity was published.
    is_closed: bool = False


def sync(store: Store, market: Market, path: Path) -> Problems:
    """Reports the changed orders, and publishes the changed stock. Raises if the store or the marketplace is down."""
    with opened(path) as state:
        try:
            is_closed = _run(store, market, state)
        except CursorGone:  # The store was restored, and may have lost reports.
            state.start_again()
            is_closed = _run(store, market, state)
        orders = state.unrecorded.items()
        return Problems(
            set_aside={name: order["reason"] for name, order in orders if not order["is_due"]},
            postponed={name: order["reason"] for name, order in orders if order["is_due"]},
            unpublished=state.unpublished,
            is_closed=is_closed,
        )


def retry(path: Path) -> None:
    """Makes the next run try all orders that are set aside, although they have not changed."""
    with opened(path) as state:
        for order in state.unrecorded.values():
            order["is_due"] = True


def dismiss(path: Path, number: str) -> None:
    """Forgets an order that is set aside, until it changes. The next run offers its units again."""
    with opened(path) as state:
        if number not in state.unrecorded:
            raise ValueError(f"the order {number!r} is not set aside: use a number that sync has returned")
        state.outdated += state.unrecorded.pop(number)["units"]


def _run(store: Store, market: Market, state: State) -> bool:
    """Returns whether the store is closed."""
    # A cursor from before this run's reports, so that no restore that loses one goes unnoticed.
    follow_items(store, state)
    now = market.now()
    since = max(0, state.asked_at - OVERLAP_SECONDS)
    intake = Intake(store, market, state)
    intake.report_due()
    intake.report_changed(since)
    listings = list(market.listed_skus(changed_since=since))
    state.outdated += set(listings) - set(state.seen_listings)
    state.seen_listings = listings
    state.asked_at = now

    # Before the items are read, so that no figure from before the reopening is published.
    is_closed = bool(store.shop.get().closed)
    follow_items(store, state)
    while state.new_skus:
        intake.report_matchable()
        follow_items(store, state)
    # A closed store still counts the units of other channels' lost orders as unsold.
    if not is_closed:
        publish(market, state)
    return is_closed
