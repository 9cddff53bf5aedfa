"""The command `manage.py sync_store`, which brings the store and Oscar up to date with each other."""

from datetime import timedelta
from typing import Any

from django.core.management.base import BaseCommand, CommandError, CommandParser
from django.utils import timezone
from oscar.core.loading import get_model

from catalog_store import StoreError

from ... import feed, restore, sales
from ...conf import setting, store
from ...models import Attempt

# Payment attempts without an order are deleted after this time. Their holds last at most a day.
FORGET_AFTER = timedelta(days=2)
NEW_STORE = (
    "the store lacks even Oscar's first order, so it may be a new one. Run this command with --past-orders forget if "
    "its stock already accounts for Oscar's past orders, or with --past-orders send if they must take their units"
)


class Command(BaseCommand):
    help = "Sends the orders, and the changes of orders, that the store has missed or lost. Run it every minute."

    def add_arguments(self, parser: CommandParser) -> None:
        parser.add_argument("--past-orders", choices=["send", "forget"], help="what to do if the store is a new one")

    def handle(self, *args: Any, **options: Any) -> None:
        Attempt.objects.filter(is_placed=False, created__lt=timezone.now() - FORGET_AFTER).delete()
        try:
            # Without a saved feed cursor, a restore of the store from a backup cannot be ruled out.
            is_in_doubt = feed.cursor() is None or feed.is_restored()
            # Fetch a new cursor before comparing orders, so that another restore during the comparison is detected.
            first_page = [next(store().items.changes(limit=1))] if is_in_doubt else []
            if is_in_doubt and restore.may_be_new():
                if not options["past_orders"]:
                    raise CommandError(NEW_STORE)
                if options["past_orders"] == "forget":
                    Attempt.objects.filter(is_placed=True, is_pending=False).delete()
            if is_in_doubt:
                self.stdout.write("the store was restored, or this is the first run: comparing all orders")
                restore.mark_lost(self.stdout.write)
            failed = self._send_pending()
            feed.copy(first_page)
            feed.copy(store().items.changes(after=feed.cursor()))
        except StoreError as error:
            raise CommandError(f"the store cannot be read: {error}") from error
        if failed:
            names = ", ".join(failed)
            raise CommandError(f"orders that are not up to date in the store: {len(failed)} ({names})")

    def _send_pending(self) -> list[str]:
        pending = Attempt.objects.filter(is_pending=True).order_by("created").values_list("order_number", flat=True)
        orders = get_model("order", "Order").objects.filter(status__in=setting("CANCELLED_STATUSES"))
        cancelled, failed = set(orders.filter(number__in=pending).values_list("number", flat=True)), []
        # Send cancelled orders first, because other orders may need the units that the cancellations free.
        for number in sorted(pending, key=lambda number: number not in cancelled):
            why = sales.sync(number, lost=True)
            failed += [number] if why else []
            self.stdout.write(f"order {number}: {why or 'up to date'}")
        return failed
