"""Orders that are malformed, large, or changed within one second."""

from typing import Any
from unittest.mock import patch

import connector
from connector_case import ConnectorCase
from recording import CHANNEL
from translation import FEE_SKU


class OddOrders(ConnectorCase):
    def test_no_value_in_any_field_stops_the_others(self) -> None:
        odd = self.item(1000)
        good = self.item()
        values: list[Any] = [None, True, -1, 1.5, 2**53, 2**70, "", "..", "\0", "\ud800", "x" * 300, [None], {"a": 1}]
        orders = list(values)
        sample = self.market.document(self.market.sell(odd))
        for value in values:
            changes = [{field: value} for field in [*sample, "currency"]]
            changes += [{"lines": [{**sample["lines"][0], field: value}]} for field in sample["lines"][0]]
            for change in changes:
                orders.append({**sample, "number": f"{self.name}-{len(orders)}", **change})
        orders.append(self.market.document(self.market.sell(good)))
        self.store.orders.create([{"sku": good, "quantity": 9}], key=self.name)
        with patch.object(self.market, "orders", return_value=orders):
            problems = self.sync()
            self.assertEqual(self.sync(), problems)
        self.assertNotIn("PUT", self.requests.values())
        self.assert_offered({odd: 0, good: 0})
        recorded = {order.reference for order in self.store.orders.list(channel=CHANNEL)}
        numbers = {str(order["number"]) for order in orders[len(values) :]}
        ordinary = {number for number in numbers if number.startswith(self.name)}
        self.assertEqual(ordinary - recorded, ordinary & problems.set_aside.keys())

    def test_units_are_withheld_until_the_order_is_corrected(self) -> None:
        can = self.item(20)
        two = self.item(0, parts=[{"sku": can, "quantity": 2}])
        three = self.item(0, parts=[{"sku": can, "quantity": 3}])
        self.market.list_product("long", "x" * 300)
        self.sync()
        order = self.market.sell(two, "long")
        self.assertRegex(self.sync().set_aside[order.number], "line 2: sku .* 255 bytes")
        self.assert_offered({can: 18, two: 9, three: 6})
        self.store.orders.create([{"sku": can, "quantity": 1}], key=self.name)
        self.sync()
        self.assert_offered({can: 17, two: 8, three: 5})
        order.lines.pop()
        self.assert_syncs_to({can: 17, two: 8, three: 5})
        self.assertEqual(self.store.stock.get(can).sellable, 17)

    def test_an_order_that_is_set_aside_can_be_retried_or_dismissed(self) -> None:
        mug = self.item()
        self.market.sell(mug).location = self.name
        hopeless = self.market.sell(mug, units=2)
        hopeless.discount = 10_000
        codes = [reason.split(":")[0] for reason in self.sync().set_aside.values()]
        self.assertEqual(codes, ["no-such-location", "discount-too-large"])
        self.store.locations.put(self.name)
        connector.retry(self.path)
        self.assertEqual(list(self.sync().set_aside), [hopeless.number])
        self.assert_offered({mug: 7})
        connector.dismiss(self.path, hopeless.number)
        self.assert_syncs_to({mug: 9})

    def test_changes_within_one_second_count_and_a_lagging_list_does_not(self) -> None:
        mug = self.item()
        order = self.market.sell(mug)
        first = self.market.document(order)
        for units in (1, 2, 3):
            order.lines[0].ordered = units
            self.assert_syncs_to({mug: 10 - units})
        with patch.object(self.market, "orders", return_value=[first]):
            self.assert_syncs_to({mug: 7})
        order.cancelled = True
        self.market.touch(order)  # The store's version is ahead of this time.
        self.assert_syncs_to({mug: 10})

    def test_the_lines_of_a_large_order_stay_in_their_parts(self) -> None:
        mug = self.item(300)
        cap = self.item()
        pen = self.listing()
        order = self.market.sell(*[mug] * 200, cap, pen)
        order.discount = 1001
        order.lines[0].sent = 1  # Mugs are in two parts, so only its id says where this line is.
        order.lines[200].sent = 1
        self.assert_syncs_to({mug: 100, cap: 9})
        self.item(sku=pen)
        self.assert_syncs_to({pen: 9})
        numbers = [order.number, f"{order.number} (part 2)", f"{order.number} (part 3)"]
        self.assertEqual(sum(self.store.channels.get(CHANNEL, number).total for number in numbers), 202 * 900 - 1001)

        del order.lines[1:200]
        order.lines.reverse()
        self.path.unlink()
        self.assert_syncs_to({mug: 299, cap: 9, pen: 9})
        parts = [self.store.channels.get(CHANNEL, number)["reported"] for number in numbers]
        self.assertEqual([[line.sku for line in part.lines] for part in parts], [[mug], [], [pen, cap]])
        shipped = order.lines.pop(1)
        with self.assertLogs("connector") as logged:
            self.assert_syncs_to({cap: 9})
        self.assertIn("units-kept", "".join(logged.output))
        order.lines.append(shipped)
        order.cancelled = True
        self.assert_syncs_to({mug: 299, cap: 9, pen: 10})

    def test_fees_are_in_the_total_once_their_item_exists(self) -> None:
        mug = self.item()
        order = self.market.sell(mug)
        order.fees = [{"id": order.lines[0].id, "total": 495}, {"id": "tip", "total": 100}]
        with self.assertLogs("connector") as logged:
            self.assert_syncs_to({mug: 9})
        self.assertIn("sales show its amount as unmatched", "".join(logged.output))
        self.assertEqual(self.store.channels.get(CHANNEL, order.number, read="linearizable").total, 900)

        self.item(0, sku=FEE_SKU, fee=True)
        self.assert_syncs_to({mug: 9})
        self.assertEqual(self.store.channels.get(CHANNEL, order.number, read="linearizable").total, 1495)
        order.fees[0]["total"] = 0
        self.market.touch(order)
        self.assert_syncs_to({mug: 9})
        self.assertEqual(self.store.channels.get(CHANNEL, order.number, read="linearizable").total, 1000)

    def test_an_order_with_too_many_rows_is_split_too(self) -> None:
        parts = [self.item(100) for _ in range(8)]
        kit = self.item(0, parts=[{"sku": part, "quantity": 1} for part in parts])
        self.market.sell(*[kit] * 40)
        self.assert_syncs_to({kit: 60})

    def test_an_order_that_was_reported_without_ids_continues(self) -> None:
        mug = self.item()
        order = self.market.sell(mug, units=2)
        order.lines[0].sent = 2
        lines: Any = [{"sku": mug, "quantity": 2, "shipped": 2, "unit_cost": 900}]
        self.store.channels.report(CHANNEL, order.number, lines, version=order.updated)
        self.assert_syncs_to({mug: 8})
        self.assertIsNone(self.store.channels.get(CHANNEL, order.number).warnings)
