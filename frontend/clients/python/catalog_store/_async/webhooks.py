"""The methods that manage webhooks and verify their deliveries."""

from collections.abc import AsyncGenerator, Sequence
from dataclasses import replace
from typing import cast

from typing_extensions import Unpack

from .. import params, types
from .._webhooks import Body, Headers, verify_webhook
from .._wire import Key, members, segment
from .resources import Resource

# The minimum timeout for testing a webhook, because a front end waits up to 35 s for the webhook's receiver.
TEST_SECONDS = 45


class Webhooks(Resource):
    def verify(self, body: Body, headers: Headers, secret: str, *, now: float | None = None) -> Sequence[types.Event]:
        """Verifies a webhook delivery like `verify_webhook`, and types each event's `data` by its `type`.

        A newer store can send event types that are not listed.
        """
        return cast(Sequence[types.Event], verify_webhook(body, headers, secret, now=now))

    async def create(self, *, key: Key | None = None, **webhook: Unpack[params.NewWebhook]) -> types.Webhook:
        """Creates a webhook. Only `create` and `rotate` return the webhook's signing `secret`."""
        return types.Webhook(await self._http.write("POST", "/webhooks", members(webhook), key))

    async def get(self, id: Key) -> types.Webhook:
        return types.Webhook(await self._http.read(f"/webhooks/{segment(id)}", {}))

    async def list(self) -> AsyncGenerator[types.Webhook, None]:
        for webhook in (await self._http.read("/webhooks", {}))["webhooks"]:
            yield types.Webhook(webhook)

    async def update(self, id: Key, *, key: Key | None = None, **change: Unpack[params.WebhookChange]) -> types.Webhook:
        return types.Webhook(await self._http.write("PATCH", f"/webhooks/{segment(id)}", members(change), key))

    async def seek(self, id: Key, *, after: str, key: Key | None = None) -> types.Webhook:
        return types.Webhook(await self._http.write("POST", f"/webhooks/{segment(id)}/seek", {"after": after}, key))

    async def rotate(self, id: Key, *, key: Key | None = None) -> types.Webhook:
        return types.Webhook(await self._http.write("POST", f"/webhooks/{segment(id)}/rotate", None, key))

    async def test(self, id: Key, *, key: Key | None = None) -> types.WebhookAttempt:
        """Sends a test event to the webhook. Waits at least 45 s for the result, even if `timeout` is shorter."""
        patient = replace(self._http, timeout=max(self._http.timeout, TEST_SECONDS))
        return types.WebhookAttempt(await patient.write("POST", f"/webhooks/{segment(id)}/test", None, key))

    async def remove(self, id: Key, *, key: Key | None = None) -> None:
        await self._http.write("DELETE", f"/webhooks/{segment(id)}", None, key)
