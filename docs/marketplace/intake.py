"""Decides which orders to report, and sets aside those that cannot be."""

from collections import Counter

from market import Market, Rejected
from recording import CHANNEL, is_outage, record, stored_parts
from splitting import whole_number
from state import State, Unrecorded
from translation import fingerprint, name_of, report_of, units_of

from catalog_store import Refused, Store


class Intake:
    def __init__(self, store: Store, market: Market, state: State) -> None:
        self.store = store
        self.market = market
        self.state = state

    def report_changed(self, since: int) -> None:
        listed = set()
        for order in self.market.orders(changed_since=since):
            name = name_of(order)
            listed.add(name)
            if self.state.seen_orders.get(name) != fingerprint(order):
                self._report(name, order, is_fresh=False)
        self.state.seen_orders = {name: seen for name, seen in self.state.seen_orders.items() if name in listed}

    def report_due(self) -> None:
        for name in [name for name, order in self.state.unrecorded.items() if order["is_due"]]:
            self._fetch_and_report(name, {})

    def report_matchable(self) -> None:
        """Reports again the orders with an unmatched line whose SKU an item has just got."""
        new_skus = set(self.state.new_skus)
        matchable: dict[str, Counter[str]] = {}
        for order in self.store.orders.list(channel=CHANNEL, unmatched=True, read="linearizable"):
            for line in order["reported"].lines:
                if line.unmatched and line.sku in new_skus:
                    units = matchable.setdefault(whole_number(order["reference"]), Counter())
                    units[line.sku] += max(line.quantity, line.shipped)
        for name, units in matchable.items():
            self._fetch_and_report(name, units)
        self.state.new_skus = []

    def _fetch_and_report(self, name: str, units: dict[str, int]) -> None:
        """Withholds `units` if the marketplace does not hand the order over."""
        try:
            order = self.market.order(name)
        except Rejected as error:
            self._withhold(name, units, str(error), is_due=False)
        except Exception as error:  # It may be an outage or this order, so neither give it up nor stop for it.
            self._withhold(name, units, repr(error), is_due=True)
        else:
            self._report(name, order, is_fresh=True)

    def _report(self, name: str, order: object, *, is_fresh: bool) -> None:
        units = units_of(order)
        try:
            report = report_of(order)
            stored = stored_parts(self.store, report.number)
            if not is_fresh and any(part.version >= report.options["version"] for part in stored):
                # Lists can lag, so only the order itself tells whether this copy or the store's is the newer one.
                self._fetch_and_report(name, units)
                return
            # A marketplace changes its own figures for what it sells or cancels, even if the store's stay.
            self.state.outdated += [*units, *(line.sku for part in stored for line in part.lines if line.sku)]
            record(self.store, report, stored)
        except (Rejected, Refused) as error:
            if isinstance(error, Refused) and is_outage(error):
                raise
            self._withhold(name, units, str(error), is_due=False)
        else:
            if name in self.state.unrecorded:
                self.state.outdated += self.state.unrecorded.pop(name)["units"]
        self.state.seen_orders[name] = fingerprint(order)

    def _withhold(self, name: str, units: dict[str, int], reason: str, *, is_due: bool) -> None:
        # A SKU that can no longer be read from the order is no sign that its units are back.
        earlier = self.state.unrecorded[name]["units"] if name in self.state.unrecorded else {}
        self.state.outdated += units
        self.state.unrecorded[name] = Unrecorded(reason=reason, units=earlier | units, is_due=is_due)
