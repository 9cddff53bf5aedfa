"""A class loader for Oscar. It adds this app's mixins to Oscar's classes, or to the shop's forks of them."""

from functools import cache
from typing import Any

from django.utils.module_loading import import_string
from oscar.core.loading import default_class_loader

MIXINS = {
    ("partner.strategy", "Selector"): "strategy.SelectorMixin",
    ("search.views.base", "BaseSearchView"): "page_products.SearchViewMixin",
    ("checkout.views", "PaymentDetailsView"): "checkout.PaymentDetailsMixin",
    ("order.utils", "OrderCreator"): "checkout.OrderCreatorMixin",
    ("order.processing", "EventHandler"): "orders.EventHandlerMixin",
}


def load_classes(module_label: str, classnames: list[str], module_prefix: str) -> list[Any]:
    classes = default_class_loader(module_label, classnames, module_prefix)
    mixins = (MIXINS.get((module_label, name)) for name in classnames)
    return [
        mixed(import_string(f"{__package__}.{mixin}"), base) if mixin else base
        for mixin, base in zip(mixins, classes, strict=True)
    ]


@cache
def mixed(mixin: type, base: type) -> type:
    return base if issubclass(base, mixin) else type(base.__name__, (mixin, base), {"__module__": base.__module__})
