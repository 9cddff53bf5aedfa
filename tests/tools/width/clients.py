"""One client for each interface, all behind one link."""

from collections.abc import Callable
from pathlib import Path

from .api import Api
from .browser import Browser, Page
from .catalogctl import catalogctl
from .library import Library
from .link import Link
from .shop import Shop
from .stopwatch import Stopwatch
from .task import Task

FLOOR = "floor"


class Clients:
    def __init__(self, shop: Shop, link: Link, libraries: Path, browser: Callable[[], Browser]) -> None:
        self.link = link
        self._shop = shop
        self._browser = browser
        self._api = Api(link.url)
        self._libraries = {
            "python": Library("python", libraries, [link.url]),
            "python-2-urls": Library("python", libraries, [link.url] * 2),
            "javascript": Library("javascript", libraries, [link.url]),
        }
        self._page: Page | None = None

    def perform(self, task: Task, interface: str, stopwatch: Stopwatch) -> object:
        if interface in (FLOOR, "http"):
            way = (task.floor.run if interface == FLOOR else None) or task.http
            assert way
            self._api.keep_connected()
            stopwatch.start()
            return way(self._api)
        if interface == "catalogctl":
            assert task.catalogctl
            stopwatch.start()
            return catalogctl(self._shop, self.link.url, task.catalogctl, stopwatch)
        if interface == "page":
            assert task.page
            self._page = Page(self._browser(), self.link, stopwatch)
            return task.page(self._page)
        assert task.library
        return self._libraries[interface].call(task.library, stopwatch)

    def rest(self) -> None:
        """Ends what the last operation has left running."""
        page = self._page
        self._page = None
        if page:
            page.leave()

    def close(self) -> None:
        self._api.close()
        for library in self._libraries.values():
            library.close()
