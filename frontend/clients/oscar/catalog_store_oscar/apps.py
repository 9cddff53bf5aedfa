"""Checks the app's settings and connects its signal handlers when Django starts."""

from django.apps import AppConfig
from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.core.signals import request_started
from django.db.models.signals import post_init

from .conf import store

LOADER = "catalog_store_oscar.loading.load_classes"


class CatalogStoreConfig(AppConfig):
    name = "catalog_store_oscar"
    verbose_name = "catalog-store"

    def ready(self) -> None:
        # These imports load models, which Django does not allow before `ready` is called.
        from oscar.apps.order.signals import order_status_changed

        from . import page_products
        from .orders import on_status_change

        # Without this app's class loader, Oscar would silently keep selling from its own stock figures.
        if settings.OSCAR_DYNAMIC_CLASS_LOADER != LOADER:
            raise ImproperlyConfigured(f'catalog_store_oscar needs OSCAR_DYNAMIC_CLASS_LOADER = "{LOADER}"')
        store()
        order_status_changed.connect(on_status_change)
        post_init.connect(page_products.note, sender="catalogue.Product")
        request_started.connect(page_products.forget)
