"""A receiver of webhooks, and a page of a storefront."""

from collections.abc import Mapping

from catalog_store import Store, types


def receive(store: Store, body: bytes, headers: Mapping[str, str], secret: str) -> None:
    for event in store.webhooks.verify(body, headers, secret):
        if event.type == "order.placed":
            order = store.orders.get(event.data.order, min_revision=event.revision)
            print("invoice", order.customer, order.total)
        elif event.type == "item.changed" and isinstance(event.data, types.Item):
            print("stock", event.data.sku, event.data.quantity)


def show(store: Store, topic: str, after: str | None) -> str | None:
    """Returns `after` for the link to the next page."""
    print(store.items.summary(topic=topic).total, "products")
    page = store.with_timeout(5).items.page(topic=topic, sort="cost", limit=2, after=after)
    for item in page.data:
        print(item.title, item.cost, "in stock" if item.in_stock else "sold out")
    return page.next
