"""Copies new journal entries into SQLite, each exactly once: python3 consumer.py URL DATABASE"""

import json
import os
import sqlite3
import sys
from urllib.parse import urlsplit
from urllib.request import ProxyHandler, Request, build_opener

store, db = sys.argv[1], sqlite3.connect(sys.argv[2])
token = os.environ.get("CATALOG_STORE_TOKEN")
is_private = store.startswith("https://") or urlsplit(store).hostname in ("localhost", "127.0.0.1", "::1")
if token and not is_private and os.environ.get("CATALOG_STORE_ALLOW_HTTP") != "yes":
    sys.exit("the token would be sent unencrypted: use https://, or set CATALOG_STORE_ALLOW_HTTP=yes")
opener = build_opener(ProxyHandler(None if store.startswith("https://") else {}))  # A proxy could read plain HTTP.
db.execute("CREATE TABLE IF NOT EXISTS movements (cursor, time, kind, item, change)")
db.execute("CREATE TABLE IF NOT EXISTS position AS SELECT NULL AS cursor")
more = True
while more:
    with db:  # One transaction: the rows and the cursor are saved together, or not at all.
        db.execute("BEGIN IMMEDIATE")
        (cursor,) = db.execute("SELECT cursor FROM position").fetchone()
        request = Request(f"{store}/v1/journal?limit=1000" + (f"&after={cursor}" if cursor else ""))
        if token:
            request.add_unredirected_header("Authorization", f"Bearer {token}")
        page = json.load(opener.open(request, timeout=30))
        for entry in page["entries"]:
            for line in entry["lines"]:
                row = entry["cursor"], entry["time"], entry["kind"], line["item_number"], line["on_hand_change"]
                db.execute("INSERT INTO movements VALUES (?, ?, ?, ?, ?)", row)
        db.execute("UPDATE position SET cursor = ?", [page["next"]])
    more = page["more"]
