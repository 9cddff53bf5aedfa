"""For each line of front ends on standard input, places one order with a new client, and prints its id."""

import sys
from uuid import uuid4

from catalog_store import Store

for line in sys.stdin:
    with Store(line.split()) as store:
        print(store.orders.create([{"item_number": 1, "quantity": 1}], key=uuid4()).id, flush=True)
