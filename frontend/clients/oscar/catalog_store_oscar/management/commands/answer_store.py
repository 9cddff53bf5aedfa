"""The command `manage.py answer_store`, which answers a question that `sync_store` has printed."""

from argparse import ArgumentParser
from typing import Any

from django.core.management.base import BaseCommand, CommandError

from ... import questions, sales


class Command(BaseCommand):
    help = "Says whether the store should add the units of a return or cancellation to its stock, and sends the order."

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("order", help="Oscar's order number")
        parser.add_argument("question", help="the question's name, as sync_store has printed it")
        meaning = "yes only if the units are on the shelf, and no count has included them"
        parser.add_argument("--restock", required=True, choices=["yes", "no"], help=meaning)

    def handle(self, *args: Any, order: str, question: str, restock: str, **options: Any) -> None:
        try:
            questions.answer(order, question, restock=restock == "yes")
        except LookupError as error:
            raise CommandError(str(error)) from error
        if why := sales.sync(order, lost=True):
            raise CommandError(f"the answer is saved, but order {order} is not up to date yet: {why}")
        self.stdout.write(f"order {order}: up to date")
