"""Opening the page."""

from functools import partial

from ..browser import Page
from ..shop import Shop
from ..task import Row, Task, round_trips

# A connection, the document, its scripts, and their data.
FLOOR = round_trips(4)
# The page has loaded all that it will, once it sends no request for so long.
QUIET_SECONDS = 1.2
# The Admin view polls, and so is never quiet. This is the time at which its last file has arrived.
LAST_FILE = "performance.getEntriesByType('resource').findLast((one) => one.name.includes('/page/')).responseEnd"


def open_admin(_: Shop, is_first: bool) -> Task:
    def visit(page: Page) -> str:
        if is_first:
            page.forget_files()
        else:
            page.visit("", "Net sales")
            page.until(f"performance.now() - {LAST_FILE} > 2000")
            page.leave()
        page.stopwatch.start()
        page.open("admin")
        page.sees("Net sales")
        return page.sees("Best sellers")

    return Task(floor=FLOOR, page=visit, shows="Net sales")


def open_shop(shop: Shop) -> Task:
    title = shop.items[0]["title"]

    def visit(page: Page) -> str:
        page.forget_files()
        page.stopwatch.start()
        page.open("shop")
        shown = page.sees(title, within="#shop-view")
        page.stopwatch.stop()
        # What the page loads in the background counts too.
        page.link.wait_until_quiet(QUIET_SECONDS)
        return shown

    return Task(floor=FLOOR, page=visit, shows=title)


ROWS = [
    Row("open-shop", "visits the shop for the first time, until it shows products", open_shop),
    Row("open-admin", "opens the Overview for the first time, until it has sales", partial(open_admin, is_first=True)),
    Row("open-admin-again", "opens the Overview with the browser's cache", partial(open_admin, is_first=False)),
]
