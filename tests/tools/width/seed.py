"""Makes up a shop's items and orders."""

import random
from dataclasses import dataclass

from .api import Json


@dataclass(frozen=True)
class Size:
    items: int
    orders: int
    preorders: int


SIZES = {"tiny": Size(200, 300, 30), "small": Size(5_000, 20_000, 3_000), "large": Size(50_000, 200_000, 30_000)}
LOCATIONS = ["main", "north", "south"]
# Enough for every order, so that no shelf runs out.
UNITS = 1_000_000
# This topic has the same number of items at each size, unless the store is too small for that.
SALE_TOPIC, SALE_ITEMS = "Sale", 500
SYLLABLES = [first + second for first in "bdfgklmnprstvz" for second in "aeiou"]


def word(dice: random.Random, syllables: int) -> str:
    return "".join(dice.choices(SYLLABLES, k=syllables)).capitalize()


def barcode(number: int) -> str:
    digits = f"978{number:09}"
    return digits + str(-sum(int(digit) * (1 + at % 2 * 2) for at, digit in enumerate(digits)) % 10)


def shelves(number: int) -> list[str]:
    """A fifth of the items are at all locations."""
    return LOCATIONS if number % 5 == 0 else LOCATIONS[:1]


def make_items(dice: random.Random, count: int) -> list[Json]:
    """Items in the order of their numbers. Half of them are variants, and the last hundredth are kits."""
    words = [word(dice, 3) for _ in range(2000)]
    authors = [f"{word(dice, 2)} {word(dice, 4)}" for _ in range(count // 10)]
    topics = [word(dice, 3) for _ in range(40)]
    goods = count - count // 100
    items: list[Json] = []
    for number in range(1, count + 1):
        item: Json = {"item_number": number, "sku": f"SKU-{number:06}", "barcode": barcode(number)}
        item["title"] = " ".join(dice.choices(words, k=3))
        item["topic"] = SALE_TOPIC if number <= min(SALE_ITEMS, count // 2) else dice.choice(topics)
        item["cost"] = dice.randrange(200, 9000)
        item["attributes"] = {"author": dice.choice(authors), "description": " ".join(dice.choices(words, k=16))}
        if number > goods:
            item["parts"] = [{"item_number": part, "quantity": 2} for part in dice.sample(range(1, goods + 1), 2)]
        else:
            item["quantity"] = UNITS
            if others := shelves(number)[1:]:
                item["locations"] = [{"location": code, "quantity": UNITS} for code in others]
        if count // 2 < number <= goods:
            item["product"] = f"product-{number // 4}"
            item["options"] = {"Size": ["S", "M", "L", "XL"][number % 4]}
            if items[-1].get("product") == item["product"]:
                item["title"] = items[-1]["title"]
        items.append(item)
    return items


def make_order(dice: random.Random, size: Size) -> Json:
    """A shipped order of one to three lines. A tenth are sold at another location than `main`."""
    if dice.random() < 0.1:
        numbers = {dice.randrange(5, size.items // 2, 5)}
        location = dice.choice(LOCATIONS[1:])
    else:
        numbers = {dice.randint(1, size.items) for _ in range(dice.randint(1, 3))}
        location = LOCATIONS[0]
    return {
        "lines": [{"item_number": number, "quantity": dice.randint(1, 3)} for number in sorted(numbers)],
        "customer": f"customer-{dice.randrange(size.orders // 5)}",
        "channel": dice.choice(["web", "web", "till"]),
        "shipped": True,
        "locations": [location],
    }
