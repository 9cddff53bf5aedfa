"""The client of catalog-store. `Store` blocks, and `AsyncStore` has the same methods for asyncio."""

from ._async.store import AsyncStore as AsyncStore
from ._blocking.store import Store as Store
from ._document import Document as Document
from ._document import WebhookEvent as WebhookEvent
from ._errors import InvalidWebhook as InvalidWebhook
from ._errors import OutcomeUnknown as OutcomeUnknown
from ._errors import Refused as Refused
from ._errors import StoreError as StoreError
from ._errors import Unavailable as Unavailable
from ._refusals import *  # noqa: F403
from ._results import Changes as Changes
from ._results import Page as Page
from ._results import sellable_units as sellable_units
from ._webhooks import sign_webhook as sign_webhook
from ._webhooks import verify_webhook as verify_webhook

__version__ = "2.0.0"
