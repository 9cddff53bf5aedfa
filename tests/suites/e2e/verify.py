"""Prints, for each secret, whether the library of Standard Webhooks accepts the request on standard input."""

import json
import sys
from typing import Any

from standardwebhooks import Webhook, WebhookVerificationError


def accepts(secret: str, request: dict[str, Any]) -> bool:
    try:
        Webhook(secret).verify(request["body"], request["headers"])
    except WebhookVerificationError:
        return False
    return True


request = json.load(sys.stdin)
print(json.dumps([accepts(secret, request) for secret in request["secrets"]]))
