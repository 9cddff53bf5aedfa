"""What the scenarios share. They are written once, and `LIBRARY` names the library that a driver runs them with."""

import json
import os
import subprocess
import sys
import unittest
import uuid
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import cluster
from cluster import Json
from proxy import Proxies

HERE = Path(__file__).parent
DRIVERS: dict[str, list[str | Path]] = {
    "blocking": [sys.executable, HERE / "driver.py", "blocking"],
    "asyncio": [sys.executable, HERE / "driver.py", "asyncio"],
    "javascript": ["node", HERE / "driver.mjs"],
}


class Raised(Exception):
    """The library has raised the error that `args[0]` describes."""


def new_key() -> str:
    """With characters that are special in URLs."""
    return f"test/{uuid.uuid4()}?#%"


def lines(item: Json, quantity: int = 1) -> list[Json]:
    return [{"sku": item["sku"], "quantity": quantity}]


class Scenario(unittest.TestCase):
    """Each has proxies of its own, and a new client that uses them."""

    driver: "subprocess.Popen[str]"

    @classmethod
    def setUpClass(cls) -> None:
        command, pipe = DRIVERS[os.environ["LIBRARY"]], subprocess.PIPE
        environment = {**os.environ, "NODE_EXTRA_CA_CERTS": cluster.CA or ""}
        cls.driver = subprocess.Popen(command, stdin=pipe, stdout=pipe, encoding="utf-8", env=environment)
        cls.addClassCleanup(cls.driver.communicate)
        cls.addClassCleanup(cls.driver.kill)

    def setUp(self) -> None:
        self.proxies = Proxies()
        self.addCleanup(self.proxies.close)
        self.connect()

    def connect(self, urls: list[str] | None = None, **options: Any) -> str:
        """Makes a new client, and returns how it prints. Its timeouts are so long that they decide nothing."""
        options = {"token": cluster.TOKEN, "timeout": cluster.TIMEOUT, "attempt_timeout": 30, **options}
        options.setdefault("hedge_after", 30)
        if os.environ["LIBRARY"] != "javascript":
            options["ca"] = cluster.CA
        return str(self.call("Store", urls or self.proxies.urls, **options))

    def call(self, name: str, /, *arguments: Any, **options: Any) -> Any:
        assert self.driver.stdin and self.driver.stdout
        print(json.dumps([name, arguments, options]), file=self.driver.stdin, flush=True)
        response = json.loads(self.driver.stdout.readline())
        if "error" in response:
            raise Raised(response["error"])
        return response["result"]

    def iterate(self, name: str, /, *arguments: Any, **options: Any) -> Iterator[Any]:
        self.call(name, *arguments, **options)
        return (entry for [entry] in iter(lambda: self.call("next"), []))

    def fails(self, kind: str, name: str, /, *arguments: Any, **options: Any) -> Json:
        """The error of a call, which must be of exactly this class."""
        with self.assertRaises(Raised) as raised:
            self.call(name, *arguments, **options)
        error: Json = raised.exception.args[0]
        is_misuse = kind == "misuse" and error["classes"][0] in ("TypeError", "ValueError")
        self.assertTrue(is_misuse or (error["classes"][0] == kind and "StoreError" in error["classes"]), error)
        return error

    def visited(self) -> list[int]:
        """The front end of each request so far."""
        return [exchange.front_end for exchange in self.proxies.seen]
