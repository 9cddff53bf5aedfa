"""Reads of a few items or orders."""

from urllib.parse import quote_plus

from ..library import Call
from ..shop import Shop
from ..task import PLAIN_HTTP, Row, Task


def cached_read(shop: Shop) -> Task:
    return Task(
        floor=PLAIN_HTTP,
        http=lambda api: api.get("/v1/items/1"),
        catalogctl=["show", 1],
        library=Call("items.get", [1]),
        with_two_urls=True,
        shows=shop.items[0]["title"],
    )


def barcode(shop: Shop) -> Task:
    item = shop.any_item()
    code = f"{item['barcode'][:3]}-{item['barcode'][3:]}"
    return Task(
        http=lambda api: api.get("/v1/items", barcode=code),
        catalogctl=["list", "--barcode", code],
        library=Call("items.page", options={"barcode": code}),
        page=lambda page: page.go(f"items?q={code}", item["title"]),
        shows=item["title"],
    )


def search(text: str, shows: str) -> Task:
    query = {"q": text, "match": "fuzzy", "sort": "relevance"}
    return Task(
        http=lambda api: api.get("/v1/items", **query),
        catalogctl=["search", "--sort", "relevance", text],
        library=Call("items.page", options=query),
        page=lambda page: page.go(f"items?q={quote_plus(text)}", shows),
        shows=shows,
    )


def title_search(shop: Shop) -> Task:
    title = shop.any_item()["title"]
    return search(" ".join(title.lower().split()[:2]), title)


def author_search(shop: Shop) -> Task:
    item = shop.any_item()
    return search(item["attributes"]["author"].lower(), item["title"])


def sorted_page(shop: Shop) -> Task:
    topic = shop.any_item()["topic"]
    cheapest = min((item for item in shop.items if item["topic"] == topic), key=lambda item: item["cost"])
    # A limit that varies keeps the page out of the cache.
    query = {"topic": topic, "sort": "cost", "limit": 20 + shop.serial() % 41}
    return Task(
        http=lambda api: api.get("/v1/items", **query),
        library=Call("items.page", options=query),
        shows=cheapest["title"],
    )


def customer_orders(shop: Shop) -> Task:
    customer = shop.dice.choice(list(shop.orders_of))
    return Task(
        http=lambda api: api.count("/v1/orders", "orders", customer=customer),
        catalogctl=["orders", "--customer", customer, "-o", "csv"],
        library=Call("orders.list", options={"customer": customer}),
        entries=shop.orders_of[customer],
        columns=("order",),
    )


ROWS = [
    Row("cached-read", "reads one item from the cache (control)", cached_read, seconds=0.4),
    Row("barcode", "finds an item by another spelling of its barcode", barcode),
    Row("search", "finds an item by two words of its title", title_search),
    Row("search-author", "finds the items of an author", author_search),
    Row("sorted-page", "reads the cheapest items of a topic", sorted_page),
    Row("customer-orders", "lists the orders of one customer", customer_orders),
]
