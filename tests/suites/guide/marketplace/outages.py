"""The store or the marketplace fails, as a whole or for one order or listing."""

from unittest.mock import patch

from connector_case import ConnectorCase
from market import Rejected
from publishing import RETRIES_PER_RUN

from catalog_store import OutcomeUnknown, Refused, Unavailable


class Outages(ConnectorCase):
    def test_an_outage_sets_no_order_aside_and_publishes_nothing(self) -> None:
        mug = self.item()
        self.sync()
        errors: list[Exception] = [Unavailable("down"), OutcomeUnknown("lost", "key")]
        for status, code in [(401, "token-needed"), (403, "not-permitted"), (409, "upgrade-required")]:
            errors.append(Refused.of({"type": f"/problems/{code}", "status": status}))
        outages = [patch.object(self.store.channels, "report", side_effect=error) for error in errors]
        outages.append(patch.object(self.market, "orders", side_effect=TimeoutError()))
        for sold, outage in enumerate(outages, 1):
            self.market.sell(mug)
            self.market.clock += 10_000
            with outage as failing, self.assertRaises(type(failing.side_effect)):
                self.sync()
            self.assertEqual(self.market.calls["set_quantity"], 0)
            self.assert_syncs_to({mug: 10 - sold})

    def test_an_order_that_cannot_be_fetched_is_postponed(self) -> None:
        mug = self.listing()
        order = self.market.sell(mug, units=3)
        self.sync()
        self.item(sku=mug)
        self.market.failures[order.number] = TimeoutError()
        self.assertEqual(self.sync().postponed, {order.number: "TimeoutError()"})
        self.assert_offered({mug: 7})
        self.market.failures.clear()
        self.assert_syncs_to({mug: 7})

    def test_refused_listings_stop_no_other_and_take_turns(self) -> None:
        *refused, good = [self.item() for _ in range(RETRIES_PER_RUN + 2)]
        self.market.failures = dict.fromkeys(refused, Rejected("under review"))
        self.assertEqual(self.sync().unpublished, dict.fromkeys(refused, "under review"))
        self.assert_offered({good: 10})
        del self.market.failures[refused[-1]]
        for _ in range(2):
            self.sync()
            self.assertEqual(self.market.calls["set_quantity"], RETRIES_PER_RUN)
        self.assert_offered({refused[-1]: 10})

    def test_a_listing_that_always_times_out_delays_others_by_one_run(self) -> None:
        broken = self.item()
        good = self.item()
        self.market.failures[broken] = TimeoutError()
        for _ in range(2):
            self.assertRaises(TimeoutError, self.sync)
        self.assert_offered({good: 10})
        self.market.failures.clear()
        self.assert_syncs_to({broken: 10})

    def test_a_crash_before_the_state_is_saved_counts_nothing_twice(self) -> None:
        mug = self.item()
        self.sync()
        saved = self.path.read_text()
        self.market.sell(mug)
        self.sync()
        self.path.write_text(saved)
        self.assert_syncs_to({mug: 9})
