"""Passes to the staff what Oscar cannot know: whether the store should add an order's units to its stock.

The store asks if a count may have included the units, or if it has them as shipped. Until somebody answers with
`manage.py answer_store`, the order stays pending and its units stay off sale.
"""

import hashlib

from django.db import transaction

from catalog_store import CancellationUnclear, CountedSince, Refused, StoreError, params, types

from .conf import store
from .models import Attempt


class AnswerNeeded(StoreError):
    """The store has refused a return or a cancellation with a question that only a person can answer."""


def cancel(attempt: Attempt, order: str) -> None:
    """Cancels the store's order with the id `order`, which is the attempt's key or a former one."""
    question = _name(f"{order}.cancel")
    try:
        store().orders.cancel(order, restock_shipped=attempt.answers.get(question))
    except (CancellationUnclear, CountedSince) as refusal:
        raise _ask(attempt, question, "all units of the cancelled order", refusal) from refusal


def take_back(attempt: Attempt, key: str, request: params.NewReturn) -> types.Order:
    question = _name(key)
    restock = attempt.answers.get(question)
    if restock is not None:
        # The store repeats its refusal for the key under which it has asked.
        key = f"{key}.restock-{'yes' if restock else 'no'}"
        request = {**request, "restock": restock}
    try:
        return store().orders.take_back(str(attempt.key), key=key, **request)
    except CountedSince as refusal:
        units = ", ".join(map(_describe, request.get("lines", [])))
        raise _ask(attempt, question, f"the units that come back ({units})", refusal) from refusal


def answer(order_number: str, question: str, *, restock: bool) -> None:
    """Saves an answer for the next `sales.sync`, or raises `LookupError` if the question is not open.

    An answer cannot be changed, because the other answer has another key, and both returns could take effect.
    """
    with transaction.atomic():
        attempt = Attempt.objects.select_for_update().filter(order_number=order_number, is_pending=True).first()
        if attempt is None or question not in attempt.answers or attempt.answers[question] is not None:
            raise LookupError(f"order {order_number} has no open question {question}: sync_store prints the open ones")
        attempt.answers[question] = restock
        attempt.save(update_fields=["answers"])


def _name(key: str) -> str:
    return hashlib.sha256(key.encode()).hexdigest()[:8]


def _describe(row: params.ReturnLine) -> str:
    what = row.get("sku") or (f"item {row['item_number']}" if "item_number" in row else f"line {row['line']}")
    return f"{row['quantity']} of {what}"


def _ask(attempt: Attempt, question: str, units: str, refusal: Refused) -> AnswerNeeded:
    attempt.answers.setdefault(question, None)
    attempt.save(update_fields=["answers"])
    is_counted = isinstance(refusal, CountedSince)
    why = f"a count has found a surplus of item {refusal.item_number}" if is_counted else "the store has it as shipped"
    return AnswerNeeded(
        f"{refusal.code}: {why}. Are {units} on the shelf, and in no count so far? If you are unsure, say no, and "
        f"count them. Answer with: manage.py answer_store {attempt.order_number} {question} --restock yes|no"
    )
