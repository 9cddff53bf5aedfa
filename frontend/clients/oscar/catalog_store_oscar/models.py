"""What Oscar's database knows of the store."""

import uuid

from django.db import models


class Attempt(models.Model):
    """One attempt to pay for a basket. Oscar keeps its order number after a declined card, so that is not the key."""

    key = models.UUIDField(primary_key=True, default=uuid.uuid4)
    """The id of the hold, and then of the store's order."""
    order_number = models.CharField(max_length=128, db_index=True)
    units = models.JSONField(default=dict)
    """The quantity of each SKU, once the store has confirmed the hold."""
    created = models.DateTimeField(auto_now_add=True)
    is_placed = models.BooleanField(default=False)
    """Whether Oscar has the order."""
    is_pending = models.BooleanField(default=False, db_index=True)
    """Whether Oscar's order has a change that the store lacks."""
    former_keys = models.JSONField(default=list)
    """The store's orders that were cancelled before this one reopened them. A restore can bring them back."""


class FeedPosition(models.Model):
    """One row: how far the changed items have been copied. The store refuses the cursor after a restore."""

    id = models.PositiveSmallIntegerField(primary_key=True, default=1)
    cursor = models.TextField()
