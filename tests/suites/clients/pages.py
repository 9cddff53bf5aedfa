"""Runs the programs and sessions that the manual shows for the libraries."""

import doctest
import json
import re
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

import cluster
from cluster import ROOT, run


def blocks(page: str, language: str) -> list[str]:
    text = (ROOT / page).read_text().replace("http://127.0.0.1:35303", cluster.URLS[0])
    found: list[str] = re.findall(rf"^```{language}\n(.*?)^```", text, re.MULTILINE | re.DOTALL)
    assert found, f"{page} has no {language}"
    return found


class Pages(unittest.TestCase):
    def assert_prints_its_comments(self, program: str, *command: str | Path) -> None:
        expected = re.findall(r"(?:#|//) prints (.*)", program)
        self.assertTrue(expected)
        self.assertEqual(run(*command).splitlines(), expected)

    def test_the_guide_to_an_existing_shop(self) -> None:
        page = "docs/developer/existing-shop.md"
        session = doctest.DocTestParser().get_doctest("\n".join(blocks(page, "pycon")), {}, page, page, 0)
        report: list[str] = []
        runner = doctest.DocTestRunner(verbose=False, optionflags=doctest.ELLIPSIS)
        result = runner.run(session, out=report.append, clear_globs=False)
        self.assertEqual(result.failed, 0, "".join(report))
        self.assertGreater(result.attempted, 20)

        store, update_copy, restore = session.globs["store"], session.globs["update_copy"], cluster.back_up()
        store.orders.create([{"sku": "MUG", "quantity": 4}], key="lost")
        cluster.new_item()
        cursor = update_copy(session.globs["cursor"])
        restore()
        cluster.reopen()
        update_copy(cursor)
        for item in session.globs["copy"].values():
            del item["sellable"]  # A plain list lacks it.
        self.assertEqual(session.globs["copy"], {item.item_number: item for item in store.items.list(on_sale="any")})
        self.assertEqual([item.quantity for item in session.globs["copy"].values() if item.sku], [12])

    def test_the_route_for_fastapi(self) -> None:
        item, route = cluster.new_item(), blocks("docs/developer/libraries.md", "py")[0]
        program = "from fastapi import FastAPI, testclient; from catalog_store import Store, types\n"
        program += f"app, store = FastAPI(), Store({cluster.URLS})\n{route}\napp.openapi()\n"
        program += f"print(testclient.TestClient(app).get('/products/{item['sku']}').text)"
        self.assertLessEqual(item.items(), json.loads(run(sys.executable, "-c", program)).items())

    def test_the_receiver_and_the_storefront(self) -> None:
        recipes = ROOT / "docs/recipes"
        for block in blocks("docs/developer/libraries.md", "py")[1:]:
            self.assertIn(block, (recipes / "recipes.py").read_text())
        items = [cluster.new_item(1, topic="Pens", title="Pen", cost=cost) for cost in (3, 1, 2)]
        wanted = {"lines": [{"sku": items[0]["sku"], "quantity": 1}], "customer": "ada"}
        order = cluster.send("POST", "/v1/orders", wanted)
        placed = {"type": "order.placed", "revision": order["revision"], "data": {"order": order["id"]}}
        changed = [{"type": "item.changed", "data": data} for data in (items[1], {"item_number": 9, "withdrawn": True})]
        body = json.dumps({"type": "batch", "data": {"events": [placed, *changed, {"type": "new", "data": {}}]}})
        python = f"""from recipes import *; from catalog_store import sign_webhook
store, body, secret = Store({cluster.URLS}), {body!r}.encode(), "whsec_AAAA"
receive(store, body, sign_webhook(body, secret), secret)
show(store, "Pens", show(store, "Pens", None))"""
        javascript = f"""import {{ receive, show }} from "./recipes.mjs";
import {{ signWebhook, Store }} from "../../frontend/clients/javascript/index.js";
const [store, body, secret] = [new Store({cluster.URLS}), {body!r}, "whsec_AAAA"];
await receive(store, body, new Headers(await signWebhook(body, secret)), secret);
await show(store, "Pens", await show(store, "Pens", null));"""
        expected = ["invoice ada 3", f"stock {items[1]['sku']} 1", "3 products", "Pen 1 in stock", "Pen 2 in stock"]
        for command in ([sys.executable, "-Bc", python], ["node", "--input-type=module", "--eval", javascript]):
            self.assertEqual(run(*command, cwd=recipes).splitlines(), [*expected, "3 products", "Pen 3 sold out"])

    def test_the_python_programs(self) -> None:
        for page in ("README.md", "docs/developer/libraries.md"):
            program = "".join(blocks(page, "python"))
            self.assert_prints_its_comments(program, sys.executable, "-c", program)

    def test_the_shortest_checkout(self) -> None:
        [program] = blocks("docs/developer/checkout.md", "py")
        self.assert_prints_its_comments(program, sys.executable, "-c", program)

    def test_the_javascript_program(self) -> None:
        folder = Path(tempfile.mkdtemp(prefix="catalog-pages-"))
        self.addCleanup(shutil.rmtree, folder)
        shutil.copytree(ROOT / "frontend/clients/javascript", folder / "node_modules/catalog-store")
        program = "".join(blocks("docs/developer/libraries.md", "js"))
        (folder / "main.mjs").write_text(program)
        self.assert_prints_its_comments(program, "node", folder / "main.mjs")
