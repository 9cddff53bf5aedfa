"""Verifies deliveries in the format of Standard Webhooks."""

import base64
import hmac
import json
import re
import time
from collections.abc import Iterable
from typing import Any, Protocol

from ._errors import InvalidWebhook
from ._results import WebhookEvent, item_of

TOLERANCE_SECONDS = 300


class Headers(Protocol):
    """The headers of any web framework."""

    def items(self) -> Iterable[tuple[str, Any]]: ...


def verify_webhook(body: bytes | str, headers: Headers, secret: str, *, now: float | None = None) -> list[WebhookEvent]:
    """Returns the events of a delivery, one or a batch, or raises `InvalidWebhook`. `body` must be as it arrived."""
    if not isinstance(body, bytes | str):
        raise TypeError("pass the body as it arrived, not its parsed JSON")
    if not re.fullmatch(r"whsec_[A-Za-z0-9+/]+=*", secret):
        raise ValueError("the secret must be the subscription's, which begins with whsec_")
    body = body.encode() if isinstance(body, str) else body
    named = {name.lower(): str(value) for name, value in headers.items()}
    id, timestamp, signatures = (named.get(f"webhook-{name}", "") for name in ("id", "timestamp", "signature"))
    if not (id and signatures and (id + signatures).isascii() and re.fullmatch(r"[0-9]{1,15}", timestamp)):
        raise InvalidWebhook("webhook-id, webhook-timestamp or webhook-signature is missing or malformed")
    key = base64.b64decode(secret.removeprefix("whsec_") + "==")
    expected = "v1," + base64.b64encode(hmac.digest(key, f"{id}.{timestamp}.".encode() + body, "sha256")).decode()
    # There are two for a day after the secret was rotated.
    if not any(hmac.compare_digest(expected, signature) for signature in signatures.split()):
        raise InvalidWebhook("the signature does not match: check the secret, and pass the body as it arrived")
    if abs((time.time() if now is None else now) - int(timestamp)) > TOLERANCE_SECONDS:
        raise InvalidWebhook("the timestamp is more than five minutes off: it is a replay, or a clock is wrong")
    delivery = json.loads(body)
    events = delivery["data"]["events"] if delivery["type"] == "batch" else [{"id": id, **delivery}]
    for event in events:
        if event["type"] == "item.changed" and not event["data"].get("withdrawn"):
            event["data"] = item_of(event["data"])
    return [WebhookEvent(event) for event in events]
