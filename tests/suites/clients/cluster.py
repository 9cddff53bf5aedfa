"""The store under test, as an operator and an observer see it: without the libraries.

It is the cluster that main.rs has started, or else a dev store. That has one front end under two URLs, and no operator.
"""

import atexit
import json
import os
import shutil
import socket
import ssl
import subprocess
import time
import uuid
from collections.abc import Callable
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from pathlib import Path
from typing import Any, TypeVar
from urllib.parse import urlsplit

from catalog_store.testing import DevStore

T = TypeVar("T")
Json = dict[str, Any]

ROOT = Path(__file__).resolve().parents[3]
TIMEOUT = 60
LAYOUT = Path(os.environ.get("STORE_LAYOUT", ""))

if "STORE_LAYOUT" in os.environ:
    URLS = os.environ["STORE_URLS"].split(",")
    TOKEN = os.environ.get("STORE_TOKEN")
    CA = str(LAYOUT.parent / "tls/ca.crt") if TOKEN else None
else:
    # The store must know the receiver of webhooks when it starts.
    RECEIVER = socket.create_server(("127.0.0.1", 0))
    DEV = DevStore(
        items=ROOT / "catalog-raft/src/seed/seven_books.csv",
        tokens={"hoarder": "buy"} if "LIBRARY" in os.environ else None,
        allow_webhooks=[f"127.0.0.1:{RECEIVER.getsockname()[1]}"],
    )
    atexit.register(DEV.close)
    URLS = [DEV.url, DEV.url]
    TOKEN = DEV.tokens.get("admin")
    CA = None

_TLS = ssl.create_default_context(cafile=CA)


def run(*command: str | Path, **options: Any) -> str:
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300, **options)
    assert done.returncode == 0, f"{command} has failed:\n{done.stdout}{done.stderr}"
    return str(done.stdout)


def operate(*arguments: str) -> str:
    program = Path(os.environ["CATALOG_STORE_BIN"], "cluster-config")
    return run(program, "-c", LAYOUT, "--run-dir", os.environ["STORE_RUN_DIR"], *arguments)


def catalogctl(*arguments: str) -> str:
    return run(Path(os.environ["CATALOG_STORE_BIN"], "catalogctl"), "-c", LAYOUT, *arguments)


def back_up() -> Callable[[], None]:
    """Returns the function that restores this moment, after which the store is closed."""
    folder = Path(os.environ["STORE_RUN_DIR"])
    backup = str(folder / f"{uuid.uuid4()}.backup")
    catalogctl("backup", backup)

    def restore() -> None:
        operate("kill", "all")
        for replica in folder.glob("catalog-?"):
            shutil.rmtree(replica)
        operate("restore", "--from", os.environ["CATALOG_STORE_BIN"], backup)
        operate("up")

    return restore


def reopen() -> None:
    """Lets a restored store sell again."""
    shop = send("PATCH", "/v1/shop", {"closed": False})
    assert "type" not in shop and "closed" not in shop, shop


def kill_leader() -> str:
    """Waits until there is one, which a busy machine may have deposed. Returns its name."""

    def kill() -> str | None:
        try:
            return operate("kill", "leader").split()[0]
        except AssertionError as error:
            if "there is no leader" not in str(error):
                raise
            return None

    return eventually(kill)


def connect(url: str) -> HTTPConnection:
    host = urlsplit(url).netloc
    return HTTPSConnection(host, timeout=TIMEOUT, context=_TLS) if CA else HTTPConnection(host, timeout=TIMEOUT)


def eventually(look: Callable[[], T | None]) -> T:
    end = time.monotonic() + TIMEOUT
    while not (found := look()):
        assert time.monotonic() < end, "the condition does not come true"
        time.sleep(0.02)
    return found


def send(method: str, path: str, body: object = None, *, url: str = URLS[-1], token: str | None = TOKEN) -> Json:
    """The body of the final response, whatever its status."""
    headers = {"Content-Type": "application/json", "Idempotency-Key": str(uuid.uuid4())}
    headers.update({"Authorization": f"Bearer {token}"} if token else {})

    def attempt() -> list[Json] | None:
        connection = connect(url)
        try:
            connection.request(method, path, None if body is None else json.dumps(body), headers)
            response = connection.getresponse()
            return [json.loads(response.read() or "{}")] if response.status < 500 else None
        except (OSError, HTTPException):
            return None
        finally:
            connection.close()

    return eventually(attempt)[0]


def new_token(rights: str) -> str:
    token = catalogctl("token", "add", f"shop-{uuid.uuid4().hex[:8]}", "--can", rights).strip()
    eventually(lambda: all("rights" in send("GET", "/v1/access", url=url, token=token) for url in URLS))
    return token


def new_item(quantity: int = 10, **members: Any) -> Json:
    sku = f"SKU-{uuid.uuid4().hex[:12]}"
    item = {"title": "A book", "topic": "Books", "cost": 50, "quantity": quantity, "sku": sku, **members}
    added = send("POST", "/v1/items", item)
    assert "revision" in added, added
    # Every front end shows it from now on.
    for url in URLS:
        send("GET", f"/v1/items/{added['item_number']}?read=linearizable", url=url)
    return added


def stock(item: Json) -> Json:
    return send("GET", f"/v1/items/{item['item_number']}/stock?read=linearizable")


def orders(item: Json) -> list[Json]:
    return list(send("GET", f"/v1/orders?item={item['item_number']}&read=linearizable")["orders"])
