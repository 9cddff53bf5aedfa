"""Follows the store's items, and sets the marketplace's quantities."""

from collections import Counter

from market import Market, Rejected
from state import KnownItem, State

from catalog_store import Store, sellable_units, types

PLENTY = 99  # Offered of an item that never runs out.
RETRIES_PER_RUN = 5


def offer(item: types.Item) -> int:
    return sellable_units(item, unlimited=PLENTY)


def follow_items(store: Store, state: State) -> None:
    """Raises `CursorGone` if the store was restored."""
    for page in store.items.changes(after=state.item_cursor, limit=1000):
        for withdrawn in page.withdrawn:
            _forget(state, str(withdrawn))
        for item in page.items:
            number = str(item.item_number)
            former_sku = _forget(state, number)
            takes = {str(part.item_number): part.quantity for part in item.parts or []} or {number: 1}
            state.items[number] = KnownItem(sku=item.sku, offer=offer(item), tracked=item.tracked, takes=takes)
            if item.sku and item.sku != former_sku:
                state.new_skus.append(item.sku)
                state.outdated.append(item.sku)
        # Once units of a part are withheld, a kit's quantity can change although its `sellable` does not.
        _mark_listings(state, {str(item.item_number) for item in page.items} & state.withheld.keys())
        state.item_cursor = page.next


def _forget(state: State, number: str) -> str | None:
    """Returns the SKU that the item had, whose listing is now outdated."""
    sku = state.items.pop(number)["sku"] if number in state.items else None
    if sku:
        state.outdated.append(sku)
    return sku


def publish(market: Market, state: State) -> None:
    if not state.outdated and not state.unpublished:
        return
    by_sku = {item["sku"]: item for item in state.items.values() if item["sku"]}
    _withhold(state, by_sku)
    # Listings that have failed come last and take turns, so that they delay no others.
    skus = {*state.outdated, *list(state.unpublished)[:RETRIES_PER_RUN]}
    turns = {sku: turn for turn, sku in enumerate(state.unpublished, 1)}
    state.outdated = sorted(skus, key=lambda sku: (turns.get(sku, 0), sku), reverse=True)
    while state.outdated:
        sku = state.outdated[-1]
        state.unpublished.pop(sku, None)
        state.unpublished[sku] = "the marketplace did not respond"
        try:
            market.set_quantity(sku, _quantity(state, by_sku[sku]) if sku in by_sku else 0)
            del state.unpublished[sku]
        except Rejected as error:
            state.unpublished[sku] = str(error)
        state.outdated.pop()


def _withhold(state: State, by_sku: dict[str, KnownItem]) -> None:
    """Adds up what the unrecorded orders may have taken, and marks every listing that shares those units."""
    withheld = Counter[str]()
    for order in state.unrecorded.values():
        for sku in order["units"].keys() & by_sku.keys():
            withheld.update({number: each * order["units"][sku] for number, each in by_sku[sku]["takes"].items()})
    changed = {number for number, _ in withheld.items() ^ state.withheld.items()}
    _mark_listings(state, changed)
    state.withheld = withheld


def _mark_listings(state: State, numbers: set[str]) -> None:
    """Those that take units of these items."""
    if numbers:
        sharing = (item for item in state.items.values() if numbers & item["takes"].keys())
        state.outdated += [item["sku"] for item in sharing if item["sku"]]


def _quantity(state: State, item: KnownItem) -> int:
    quantity = item["offer"]
    for number, each in item["takes"].items():
        source = state.items.get(number)
        if source and source["tracked"] and state.withheld.get(number):
            quantity = min(quantity, (source["offer"] - state.withheld[number]) // each)
    return max(0, quantity)
