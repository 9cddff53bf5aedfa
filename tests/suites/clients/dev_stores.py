"""The helper for Python's tests, and the guide "Test your shop" with installed libraries, outside the clone."""

import os
import re
import shutil
import sys
import tempfile
import threading
import unittest
from datetime import timedelta
from pathlib import Path
from unittest import mock

from catalog_store import OutcomeUnknown, Refused
from catalog_store.testing import DevStore, DevStoreError
from cluster import ROOT, run
from packages import CLIENTS, OFFLINE

GUIDE = (ROOT / "docs/developer/testing.md").read_text()


def blocks(language: str) -> list[str]:
    return re.findall(rf"^```{language}\n(.*?)^```", GUIDE, re.MULTILINE | re.DOTALL)


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(tempfile.mkdtemp(prefix="catalog-guide-"))
        self.addCleanup(shutil.rmtree, self.folder)


class Guide(Case):
    def setUp(self) -> None:
        super().setUp()
        self.shop = self.folder / "shop"
        shutil.copytree(ROOT / "docs/checkout", self.shop, ignore=shutil.ignore_patterns("node_modules"))
        self.stores = self.folder / "stores"
        self.stores.mkdir()
        # As after the installation of a package, the programs are found in PATH.
        self.environment = {**os.environ, "TMPDIR": str(self.stores)}
        self.environment["PATH"] = f"{self.environment.pop('CATALOG_STORE_BIN')}:{os.environ['PATH']}"

    def run_in_shop(self, *command: str) -> str:
        printed = run(*command, cwd=self.shop, env=self.environment)
        self.assertEqual(list(self.stores.glob("catalog-store-dev-*")), [])
        return printed

    def test_with_pytest(self) -> None:
        target = self.folder / "site-packages"
        run(sys.executable, "-m", "pip", "install", *OFFLINE, "--target", target, CLIENTS / "python")
        dependencies = [path for path in os.environ["PYTHONPATH"].split(":") if not path.startswith(str(CLIENTS))]
        self.environment["PYTHONPATH"] = ":".join([str(target), *dependencies])
        (self.folder / "test_first.py").write_text(blocks("python")[0])
        self.assertIn("1 passed", self.run_in_shop(sys.executable, "-m", "pytest", "../test_first.py"))
        self.assertIn("5 passed", self.run_in_shop(sys.executable, "-m", "pytest"))
        sources = (self.shop / "conftest.py").read_text() + (self.shop / "test_shop.py").read_text()
        for block in blocks("python")[1:]:
            self.assertIn(block, sources)

    def test_with_node(self) -> None:
        shutil.copytree(CLIENTS / "javascript", self.shop / "node_modules/catalog-store")
        (self.shop / "first.mjs").write_text(blocks("js")[0])
        self.assertRegex(self.run_in_shop("node", "first.mjs"), r"pass 1\n")
        self.assertRegex(self.run_in_shop("node", "shop.test.js"), r"pass 5\n")

    def test_with_a_shell(self) -> None:
        [script] = blocks("bash")
        printed = run("bash", "-ec", script, cwd=self.shop, env={**self.environment, "NO_PROXY": "*"})
        self.assertRegex(printed, r'"ahead_seconds":3600.*"left":1')


class Helper(Case):
    def test_the_clock_takes_all_units_and_only_goes_ahead(self) -> None:
        with DevStore() as store:
            before = store.clock.now()
            after = store.clock.advance(timedelta(days=1), minutes=1, hours=1, days=1)
            self.assertGreaterEqual(after - before, timedelta(days=2, hours=1, minutes=1))
            clock = store.client.request("POST", "/v1/test/clock", {"advance_seconds": 0})
            self.assertEqual(clock["ahead_seconds"], 176_460)
            for wrong in (-1, 0.5):
                self.assertRaisesRegex(Refused, "whole number", store.clock.advance, wrong)

    def test_a_call_that_loses_all_its_responses_has_an_unknown_outcome(self) -> None:
        with DevStore() as store:
            hasty = store.client.with_timeout(2)
            store.client.items.create(sku="MUG", title="Mug", topic="Kitchen", cost=100, quantity=5)
            store.lose_next_response(1000)
            self.assertRaises(OutcomeUnknown, hasty.orders.create, [{"sku": "MUG", "quantity": 1}], key="ada")
            store.lose_next_response(0)
            store.client.orders.create([{"sku": "MUG", "quantity": 1}], key="ada")
            self.assertEqual(store.client.stock.get("MUG").available, 4)
            self.assertGreater(store.lost_responses(), 0)

    def test_it_outlives_the_thread_that_has_started_it(self) -> None:
        stores: list[DevStore] = []
        thread = threading.Thread(target=lambda: stores.append(DevStore()))
        thread.start()
        thread.join()
        with stores[0] as store, DevStore():
            self.assertEqual(list(store.client.items.list()), [])

    def test_errors_say_what_to_do(self) -> None:
        with mock.patch.dict(os.environ, CATALOG_STORE_BIN="", PATH=str(self.folder)):
            self.assertRaisesRegex(DevStoreError, "not in PATH. Install", DevStore)
        self.assertRaisesRegex(DevStoreError, "absent.csv: there is no such file", DevStore, items="absent.csv")
        program = self.folder / "cluster-config"
        for script, timeout, expected in [
            ("echo 'error: the disk is full' >&2", 60, "has not started: error: the disk is full"),
            ("exec sleep 600", 0.1, "does not serve after 0.1 s"),
        ]:
            program.write_text(f"#!/bin/sh\n{script}\n")
            program.chmod(0o755)
            self.assertRaisesRegex(DevStoreError, expected, DevStore, programs=self.folder, timeout=timeout)
