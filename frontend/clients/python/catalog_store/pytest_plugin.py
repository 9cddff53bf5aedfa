"""The fixtures that pytest finds once this library is installed."""

from collections.abc import Iterator
from typing import Any

import pytest

from .testing import DevStore, DevStoreError


@pytest.fixture
def dev_store_options() -> dict[str, Any]:
    """The arguments of `DevStore`. Define a fixture of this name to start with items, a currency or tokens."""
    return {}


@pytest.fixture
def dev_store(dev_store_options: dict[str, Any]) -> Iterator[DevStore]:
    """A new store for this test, with `url`, `client`, `clock` and `lose_next_response`."""
    try:
        store = DevStore(**dev_store_options)
    except DevStoreError as error:
        # Fail without a traceback, which would bury the instructions in the error message.
        raise pytest.fail.Exception(str(error), pytrace=False) from None
    with store:
        yield store
