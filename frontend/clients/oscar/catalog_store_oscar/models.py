"""The Django models that track holds, orders and the change feed of the store."""

import uuid

from django.db import models


class Attempt(models.Model):
    """One attempt to pay for a basket.

    Each attempt has its own idempotency key, because Oscar reuses the order number after a declined card.
    """

    key = models.UUIDField(primary_key=True, default=uuid.uuid4)
    """The id of the hold, and then of the store's order."""
    order_number = models.CharField(max_length=128, db_index=True)
    units = models.JSONField(default=dict)
    """The quantity of each SKU, once the store has confirmed the hold."""
    created = models.DateTimeField(auto_now_add=True)
    is_placed = models.BooleanField(default=False)
    """Whether Oscar has saved the order for this payment attempt."""
    is_pending = models.BooleanField(default=False, db_index=True)
    """Whether Oscar's order has a change that the store lacks."""
    former_keys = models.JSONField(default=list)
    """The keys of the store's cancelled orders that this reopened order replaces.

    Restoring the store from a backup can undo their cancellation.
    """
    answers = models.JSONField(default=dict)
    """For each question of the store, by its name: whether to restock the units, or None until a person has said."""


class FeedPosition(models.Model):
    """A single row with the cursor up to which the store's changed items have been copied.

    The store rejects the cursor after a restore from a backup.
    """

    id = models.PositiveSmallIntegerField(primary_key=True, default=1)
    cursor = models.TextField()
