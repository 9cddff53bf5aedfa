"""Subscriptions, and their deliveries."""

from collections.abc import AsyncGenerator, Sequence
from dataclasses import replace
from typing import cast

from typing_extensions import Unpack

from .. import params, types
from .._webhooks import Body, Headers, verify_webhook
from .._wire import Key, members, segment
from .resources import Resource

# A front end waits up to 35 s for the receiver.
TEST_SECONDS = 45


class Webhooks(Resource):
    def verify(self, body: Body, headers: Headers, secret: str, *, now: float | None = None) -> Sequence[types.Event]:
        """As `verify_webhook`, with `data` typed by `type`. A later store can send types that are not listed."""
        return cast(Sequence[types.Event], verify_webhook(body, headers, secret, now=now))

    async def create(self, *, key: Key | None = None, **webhook: Unpack[params.NewWebhook]) -> types.Webhook:
        """Only this and `rotate` return the `secret`."""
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
        """Sends one event, and waits at least 45 s for the result, whatever the `timeout`."""
        patient = replace(self._http, timeout=max(self._http.timeout, TEST_SECONDS))
        return types.WebhookAttempt(await patient.write("POST", f"/webhooks/{segment(id)}/test", None, key))

    async def remove(self, id: Key, *, key: Key | None = None) -> None:
        await self._http.write("DELETE", f"/webhooks/{segment(id)}", None, key)
