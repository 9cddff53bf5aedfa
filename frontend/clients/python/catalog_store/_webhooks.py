"""Signs and verifies webhook deliveries in the Standard Webhooks format."""

import base64
import hmac
import json
import re
import time
from collections.abc import Iterable
from typing import Any, Protocol, get_args, get_type_hints

from ._document import WebhookEvent
from ._errors import InvalidWebhook
from ._results import item_of
from ._retries import FrontEnds
from .types import Event, WithdrawnItem

TOLERANCE_SECONDS = 300
CLASSES = {name: kind for kind in get_args(Event) for name in get_args(get_type_hints(kind)["type"])}

Body = bytes | bytearray | memoryview | str


class Headers(Protocol):
    """The headers of any web framework."""

    def items(self) -> Iterable[tuple[str, Any]]: ...


def _bytes(body: Body) -> bytes:
    if not isinstance(body, Body):
        raise TypeError("pass the body as it arrived, not its parsed JSON")
    return body.encode() if isinstance(body, str) else bytes(body)


def _key(secret: str) -> bytes:
    if not re.fullmatch(r"whsec_[A-Za-z0-9+/]+=*", secret):
        raise ValueError("the secret must be the subscription's, which begins with whsec_")
    return base64.b64decode(secret.removeprefix("whsec_") + "==")


def _signature(key: bytes, id: str, timestamp: str, body: bytes) -> str:
    return "v1," + base64.b64encode(hmac.digest(key, f"{id}.{timestamp}.".encode() + body, "sha256")).decode()


def sign_webhook(body: Body, secret: str, *, id: str = "evt_test", now: float | None = None) -> dict[str, str]:
    """Returns the signature headers that the store would send with `body`, for testing a webhook receiver."""
    timestamp = str(int(time.time() if now is None else now))
    signature = _signature(_key(secret), id, timestamp, _bytes(body))
    return {"webhook-id": id, "webhook-timestamp": timestamp, "webhook-signature": signature}


def verify_webhook(body: Body, headers: Headers, secret: str, *, now: float | None = None) -> list[WebhookEvent]:
    """Verifies a webhook delivery and returns its events, or raises `InvalidWebhook`.

    `body` must be the raw request body.
    """
    body, key = _bytes(body), _key(secret)
    named = {name.lower(): str(value) for name, value in headers.items()}
    id, timestamp, signatures = (named.get(f"webhook-{name}", "") for name in ("id", "timestamp", "signature"))
    if not (id and signatures and (id + signatures).isascii() and re.fullmatch(r"[0-9]{1,15}", timestamp)):
        raise InvalidWebhook("webhook-id, webhook-timestamp or webhook-signature is missing or malformed")
    expected = _signature(key, id, timestamp, body)
    # For a day after the secret is rotated, the header has two signatures. One match is enough.
    if not any(hmac.compare_digest(expected, signature) for signature in signatures.split()):
        raise InvalidWebhook("the signature does not match: check the secret, and pass the body as it arrived")
    if abs((time.time() if now is None else now) - int(timestamp)) > TOLERANCE_SECONDS:
        raise InvalidWebhook("the timestamp is more than five minutes off: it is a replay, or a clock is wrong")
    delivery = json.loads(body)
    events = delivery["data"]["events"] if delivery["type"] == "batch" else [{"id": id, **delivery}]
    for event in events:
        if event["type"] == "item.changed":
            event["data"] = (WithdrawnItem if event["data"].get("withdrawn") else item_of)(event["data"])
    FrontEnds.delivered_at = time.monotonic()
    return [CLASSES.get(event["type"], WebhookEvent)(event) for event in events]
