"""Reads the Django setting `CATALOG_STORE`, and creates the store clients from it."""

from functools import cache
from typing import Any

from django.conf import settings
from django.core.exceptions import ImproperlyConfigured

from catalog_store import Store

# The base class of this app's mixins. It is typed as `Any`, because the Oscar classes that they extend have no types.
Base: Any = object

DEFAULTS: dict[str, Any] = {
    "URLS": None,
    "TOKEN": None,
    "CA": None,
    "ALLOW_HTTP": False,
    "TIMEOUT": 20,
    "PAGE_TIMEOUT": 3,
    "HOLD_SECONDS": 2100,
    "CANCELLED_STATUSES": ["Cancelled", "Canceled"],
    "SHIPPED_EVENTS": ["shipped", "dispatched"],
    # Empty by default, because a shop that already sends returns to the store would have them counted twice.
    "RETURNED_EVENTS": [],
    "REFUND_EVENTS": [],
}


def setting(name: str) -> Any:
    given = getattr(settings, "CATALOG_STORE", {})
    if "URLS" not in given or given.keys() - DEFAULTS.keys():
        raise ImproperlyConfigured(f"CATALOG_STORE needs URLS, and can have only {', '.join(DEFAULTS)}")
    return given.get(name, DEFAULTS[name])


@cache
def store(timeout_setting: str = "TIMEOUT") -> Store:
    timeout = setting(timeout_setting)
    limits = {"timeout": timeout, "attempt_timeout": min(timeout / 2, 6)}
    access = {name.lower(): setting(name) for name in ("TOKEN", "CA", "ALLOW_HTTP")}
    try:
        return Store(setting("URLS"), **access, **limits)
    except ValueError as error:
        raise ImproperlyConfigured(f"CATALOG_STORE, whose keys are these options in capitals: {error}") from error
