"""A marketplace, a web shop and a till sell from the same shelves, through a killed leader and a restore.

MARKETPLACE_SEED sets the seed.
"""

import os
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext
from pathlib import Path

from merchant import EDITS
from other_channels import OtherChannels
from recording import CHANNEL
from staff import Staff
from world import PRODUCTS, World

import cluster

# The marketplace lists these from the start. The store gets one in each part of the history, and never the last.
UNKNOWN = PRODUCTS[-4:]
ROUNDS = 4
STEPS = 45


class History(unittest.TestCase):
    def setUp(self) -> None:
        seed = int(os.environ.get("MARKETPLACE_SEED", "1"))
        print(f"MARKETPLACE_SEED={seed}", flush=True)
        self.world = World(seed, Path(os.environ["STORE_RUN_DIR"], "history.json"))
        self.addCleanup(self.world.store.close)
        self.staff = Staff(self.world)
        self.others = OtherChannels(self.world)
        self.world.store.shop.update(shipments=True)
        self.world.store.locations.put("north")
        for product in PRODUCTS[: -len(UNKNOWN)]:
            self.staff.add_item(product)

    def trade(self, *, will_be_lost: bool = False) -> None:
        """What a restore will lose has only steps that can be repeated before the connector has caught up."""
        world = self.world
        steps = {world.merchant.sell: 3, world.merchant.edit: 16, world.sync: 2, self.others.sell_on_the_web: 3}
        steps |= {self.others.cancel_on_the_web: 1, self.others.sell_at_the_till: 2, self.staff.deliver: 1}
        if not will_be_lost:
            steps[self.staff.pack] = 1
        for _ in range(ROUNDS):
            with nullcontext() if will_be_lost else self.staff.one_item_untracked():
                for step in world.rng.choices(list(steps), list(steps.values()), k=STEPS):
                    step()
            world.sync_and_check()
        self.staff.rename_a_product()
        if not will_be_lost:
            self.staff.count_before_a_return_is_reported()
            self.staff.delete_a_product()

    def check_the_orders(self) -> None:
        world = self.world
        totals = {order.reference: order.total for order in world.store.orders.list(channel=CHANNEL)}
        unmatched = {order.reference for order in world.store.orders.list(channel=CHANNEL, unmatched=True)}
        for order in world.market.book.values():
            strangers = [line for line in order.lines if line.product == UNKNOWN[-1]]
            taken = sum((line.sent if order.cancelled else line.ordered) - line.restocked for line in strangers)
            self.assertEqual(order.number in unmatched, taken > 0, order)
            if not any(line.product in UNKNOWN for line in order.lines):
                self.assertEqual(totals[order.number], order.amount() - order.discount, order)

    def test_every_sku_has_its_true_stock(self) -> None:
        world = self.world
        with ThreadPoolExecutor() as pool:
            killed = pool.submit(cluster.kill_leader)
            self.trade()
            killed.result()
        self.staff.add_item_that_has_sold(UNKNOWN[0])

        restore = cluster.back_up()
        world.since_backup.clear()
        self.trade(will_be_lost=True)
        self.staff.add_item_that_has_sold(UNKNOWN[1])
        restore()
        for request in world.since_backup:
            request()
        self.assertTrue(world.differences(), "the restore has lost nothing of the marketplace")
        offered = dict(world.market.offered)
        world.sync(is_closed=True)
        self.assertEqual(dict(world.market.offered), offered, "a closed store's figures were published")
        reported = {order.reference for order in world.store.orders.list(channel=CHANNEL)}
        self.assertEqual(reported, {order.number for order in world.market.book.values()})
        world.store.shop.reopen()
        world.sync_and_check()

        self.trade()
        self.staff.add_item_that_has_sold(UNKNOWN[2])
        self.check_the_orders()
        wanted = {*EDITS, "reopen", "enter_packed", "owed", "till sale", "exchange", "web sale", "web refusal"}
        self.assertFalse(wanted - set(+world.seen), "this history lacks these events")
