"""manage.py sync_store"""

from datetime import timedelta
from typing import Any

from django.core.management.base import BaseCommand, CommandError
from django.utils import timezone

from ... import sales
from ...models import Attempt

# No hold lasts longer than a day.
FORGET_AFTER = timedelta(days=2)


class Command(BaseCommand):
    help = "Sends the orders, shipments and cancellations that the store has missed. Run it every minute."

    def handle(self, *args: Any, **options: Any) -> None:
        Attempt.objects.filter(is_placed=False, created__lt=timezone.now() - FORGET_AFTER).delete()
        pending, failures = Attempt.objects.filter(is_pending=True).order_by("created"), 0
        for number in pending.values_list("order_number", flat=True):
            why = sales.sync(number)
            failures += why is not None
            self.stdout.write(f"order {number}: {why or 'up to date'}")
        if failures:
            raise CommandError(f"orders that are not up to date in the store: {failures}")
