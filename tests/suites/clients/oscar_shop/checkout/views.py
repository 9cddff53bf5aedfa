"""The shop's payment. It knows nothing of the store."""

from typing import Any
from unittest import mock

from oscar.apps.checkout import views

gateway = mock.Mock()


class PaymentDetailsView(views.PaymentDetailsView):
    def handle_payment(self, order_number: int, total: Any, **kwargs: Any) -> None:
        gateway(order_number, total.incl_tax)
