from typing import Any

from django.apps import apps
from django.urls import include, path
from oscar.core.loading import get_class

from .checkout.views import gateway

PaymentDetailsView: Any = get_class("checkout.views", "PaymentDetailsView")


class PluginView(PaymentDetailsView):
    """Payment plugins bring a view of their own, built like this."""

    def handle_payment(self, order_number: int, total: Any, **kwargs: Any) -> None:
        gateway(order_number, total.incl_tax)


urlpatterns = [
    path("i18n/", include("django.conf.urls.i18n")),
    path("plugin/", PluginView.as_view(preview=True), name="plugin"),
    path("", include(apps.get_app_config("oscar").urls[0])),
]
