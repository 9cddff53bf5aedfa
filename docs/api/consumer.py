"""Copies new journal entries into SQLite, each exactly once: python3 consumer.py URL DATABASE"""

import json
import os
import sqlite3
import sys
from urllib.request import Request, urlopen

store, db = sys.argv[1], sqlite3.connect(sys.argv[2])
token = os.environ.get("CATALOG_STORE_TOKEN")
headers = {"Authorization": f"Bearer {token}"} if token else {}
db.execute("CREATE TABLE IF NOT EXISTS movements (cursor, time, kind, item, change)")
db.execute("CREATE TABLE IF NOT EXISTS position AS SELECT NULL AS cursor")
more = True
while more:
    with db:  # One transaction: the rows and the cursor are saved together, or not at all.
        db.execute("BEGIN IMMEDIATE")
        (cursor,) = db.execute("SELECT cursor FROM position").fetchone()
        url = f"{store}/v1/journal?limit=1000" + (f"&after={cursor}" if cursor else "")
        page = json.load(urlopen(Request(url, headers=headers), timeout=30))
        for entry in page["entries"]:
            for line in entry["lines"]:
                row = entry["cursor"], entry["time"], entry["kind"], line["item_number"], line["on_hand_change"]
                db.execute("INSERT INTO movements VALUES (?, ?, ?, ?, ?)", row)
        db.execute("UPDATE position SET cursor = ?", [page["next"]])
    more = page["more"]
