"""What the connector publishes, and how much it asks for that."""

from collections import Counter

from connector import OVERLAP_SECONDS
from connector_case import ConnectorCase
from publishing import PLENTY
from recording import CHANNEL

from pages import blocks


class Listings(ConnectorCase):
    def test_only_what_can_be_bought_is_offered(self) -> None:
        paused, withdrawn, renamed, untracked = (self.item() for _ in range(4))
        unlisted = self.item(sku=f"{self.name}-unlisted")
        self.assert_syncs_to({paused: 10, withdrawn: 10, renamed: 10})
        self.store.items.update(paused, on_sale=False)
        self.store.items.withdraw(withdrawn)
        self.store.items.update(renamed, sku=f"{renamed}-new")
        self.store.items.update(untracked, tracked=False)
        self.market.list_product(unlisted)
        self.assert_syncs_to({paused: 0, withdrawn: 0, renamed: 0, untracked: PLENTY, unlisted: 10})

    def test_the_program_of_the_guide(self) -> None:
        mug = self.item()
        order = self.market.sell(mug)
        order.discount = 10_000
        [program] = blocks("docs/developer/channels.md", "python")
        alerts: list[str] = []
        program = program.replace("/var/lib/shop/bazaar.json", str(self.path))
        exec(program, {"store": self.store, "market": self.market, "alert": alerts.append})
        self.assert_offered({mug: 9})
        self.assertIn(order.number, alerts[0])

    def test_a_kit_and_its_part_share_their_units(self) -> None:
        can = self.item(7)
        two = self.listing()
        order = self.market.sell(two, units=2)
        [line] = order.lines
        self.assert_syncs_to({can: 7, two: 0})
        self.item(0, two, parts=[{"sku": can, "quantity": 2}])
        self.assert_syncs_to({can: 3, two: 1})
        self.assertEqual(self.store.channels.get(CHANNEL, order.number).total, 1800)
        line.ordered = 4
        line.sent = 2
        self.assert_syncs_to({can: 0, two: 0})
        self.assertEqual(self.store.stock.get(can).owed, 1)
        line.restocked = 1
        self.assert_syncs_to({can: 1, two: 0})
        order.cancelled = True
        self.assert_syncs_to({can: 5, two: 2})
        self.store.orders.create([{"sku": can, "quantity": 2}], key=self.name)
        self.assert_syncs_to({can: 3, two: 1})

    def test_a_quiet_run_costs_the_same_at_any_age(self) -> None:
        mug = self.item(100)
        unknown = self.listing()
        self.market.sell(mug).discount = 10_000
        for orders in (1, 20):
            for index in range(orders):
                last = self.market.sell(mug, unknown, "a tip without a SKU")
                last.cancelled = index % 2 == 1
            self.sync()
            # First while the marketplace still lists these orders, and then when it no longer does.
            self.market.clock += OVERLAP_SECONDS + 1
            for is_listed in (True, False):
                self.sync()
                self.assertEqual(list(self.requests.values()), ["GET"] * 3)
                self.assertEqual(self.market.calls.pop("orders listed") > 0, is_listed)
                self.assertEqual(self.market.calls, {"orders": 1, "listed_skus": 1})
            self.assertNotIn(last.number, self.path.read_text())

    def test_only_its_own_item_makes_an_unmatched_line_be_tried_again(self) -> None:
        mug = self.item()
        cap = self.listing()
        self.market.sell(mug, cap)
        self.market.sell(mug, self.listing())
        self.sync()
        self.store.items.update(mug, add_quantity=1)
        self.item()
        self.assert_syncs_to({mug: 9})
        self.assertEqual((Counter(self.requests.values())["PUT"], self.market.calls["order"]), (0, 0))
        self.item(sku=cap)
        self.assert_syncs_to({cap: 9})
        self.assertEqual((Counter(self.requests.values())["PUT"], self.market.calls["order"]), (1, 1))
