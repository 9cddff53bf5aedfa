"""Programs that add up only rows, such as the journal consumer, get the right sums for orders that have baskets."""

import json
import os
import shutil
import sqlite3
import sys
import tempfile
import unittest
from collections import Counter
from contextlib import closing
from pathlib import Path

import cluster
from cluster import Json, run

PYTHON = """import json, sys
from catalog_store import Store
store = Store(sys.argv[1])
orders = list(store.orders.list(read="linearizable"))
sales = store.sales.get(from_=orders[0].time[:10])
print(json.dumps([orders, list(store.journal.list()), sales.total.net.amount]))"""
JAVASCRIPT = """import { Store } from "./frontend/clients/javascript/index.js";
const store = new Store(process.argv[1]);
const [orders, entries] = [[], []];
for await (const order of store.orders.list({ read: "linearizable" })) orders.push(order);
for await (const entry of store.journal.list()) entries.push(entry);
const sales = await store.sales.get({ from: orders[0].time.slice(0, 10) });
console.log(JSON.stringify([orders, entries, sales.total.net.amount]));"""


def amount(document: Json) -> int:
    return sum(line["quantity"] * line["unit_cost"] for line in document["lines"])


def post(path: str, **body: object) -> str:
    response = cluster.send("POST", f"/v1/orders{path}", body)
    assert "id" in response, response
    return str(response["id"])


class RowSums(unittest.TestCase):
    def test_money_and_units_add_up(self) -> None:
        folder = Path(tempfile.mkdtemp(prefix="catalog-row-sums-"))
        self.addCleanup(shutil.rmtree, folder)

        can = cluster.new_item(50, sku="CAN", cost=349)
        six = cluster.new_item(0, sku="SIX", cost=1799, parts=[{"sku": "CAN", "quantity": 6}])
        pack = post("", lines=[{"sku": "SIX", "quantity": 1}, {"sku": "CAN", "quantity": 1}])
        voucher = post("", lines=[{"sku": "CAN", "quantity": 7}], discount=244)
        gift = post("", lines=[{"sku": "CAN", "quantity": 3, "total": 1000}, {"sku": "CAN", "quantity": 1, "total": 0}])
        post(f"/{pack}/returns", lines=[{"line": "1", "quantity": 1}])
        post(f"/{voucher}/returns", lines=[{"sku": "CAN", "quantity": 2}])
        post(f"/{gift}/refunds", amount=150)
        post(f"/{gift}/cancel")

        url = cluster.URLS[0]
        commands = [[sys.executable, "-Bc", PYTHON], ["node", "--input-type=module", "--eval", JAVASCRIPT]]
        for command in commands:
            orders, entries, net = json.loads(run(*command, url, cwd=cluster.ROOT))
            self.assertEqual([order["total"] for order in orders], [2148, 2199, 1000])
            self.assertEqual([amount(order) for order in orders], [2148, 2199, 1000])
            sums = Counter[str]()
            for entry in entries:
                if "order" in entry:
                    sums[entry["kind"]] += amount(entry)
            # A refund has no units, so a program that knows only rows sees it in the sales alone.
            self.assertEqual(dict(sums), {"order": 5347, "return": 1799 + 315 + 314, "refund": 0, "cancel": 850})
            self.assertEqual(net, 349 + 5 * 314)

        # One can is sold and two leave, which is a warning. Then its price is corrected.
        for version, total in enumerate([349, 300]):
            line = {"sku": "CAN", "quantity": 1, "shipped": 2, "total": total}
            cluster.send("PUT", "/v1/channels/till/orders/1", {"version": version, "lines": [line]})
        for command in commands:
            _, entries, net = json.loads(run(*command, url, cwd=cluster.ROOT))
            self.assertLessEqual({"correction", "warning"}, {entry["kind"] for entry in entries})
            self.assertEqual(net, 349 + 5 * 314 + 300)

        consumer = cluster.ROOT / "docs/recipes/consumer.py"
        run(sys.executable, consumer, url, "copy.db", cwd=folder, env={**os.environ, "no_proxy": "*"})
        with closing(sqlite3.connect(folder / "copy.db")) as copy:
            on_hand = dict(copy.execute("SELECT item, sum(change) FROM movements GROUP BY item"))
        self.assertEqual(on_hand[can["item_number"]], 50 - 1 - 5 - 2)
        self.assertEqual(on_hand[six["item_number"]], 0)
