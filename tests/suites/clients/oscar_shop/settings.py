"""Oscar's minimal settings, and at the end those of the guide."""

from oscar import INSTALLED_APPS as OSCAR_APPS
from oscar.defaults import *  # noqa: F403

import cluster

SECRET_KEY = "only for tests"
ALLOWED_HOSTS = ["testserver"]
SITE_ID = 1
STATIC_URL, MEDIA_URL = "/static/", "/media/"
ROOT_URLCONF = "oscar_shop.urls"
DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}}
EMAIL_BACKEND = "django.core.mail.backends.dummy.EmailBackend"
HAYSTACK_CONNECTIONS = {"default": {"ENGINE": "haystack.backends.simple_backend.SimpleEngine"}}
INSTALLED_APPS = ["oscar_shop.checkout.apps.CheckoutConfig" if ".checkout." in app else app for app in OSCAR_APPS]
MIDDLEWARE = [
    "django.contrib.sessions.middleware.SessionMiddleware",
    "django.contrib.auth.middleware.AuthenticationMiddleware",
    "django.contrib.messages.middleware.MessageMiddleware",
    "oscar.apps.basket.middleware.BasketMiddleware",
]
PROCESSORS = [
    "django.template.context_processors.request",
    "django.contrib.auth.context_processors.auth",
    "django.contrib.messages.context_processors.messages",
    "oscar.apps.search.context_processors.search_form",
    "oscar.apps.checkout.context_processors.checkout",
    "oscar.core.context_processors.metadata",
]
TEMPLATES = [
    {
        "BACKEND": "django.template.backends.django.DjangoTemplates",
        "APP_DIRS": True,
        "OPTIONS": {"context_processors": PROCESSORS},
    }
]
OSCAR_THUMBNAILER = "oscar_shop.settings.NoThumbnails"
OSCAR_DEFAULT_CURRENCY = "EUR"
OSCAR_INITIAL_ORDER_STATUS = "Pending"
OSCAR_ORDER_STATUS_PIPELINE = {"Pending": ("Cancelled",), "Cancelled": ("Pending",)}


class NoThumbnails:
    def generate_thumbnail(self, source: object, **options: object) -> None:
        pass


INSTALLED_APPS += ["catalog_store_oscar"]
OSCAR_DYNAMIC_CLASS_LOADER = "catalog_store_oscar.loading.load_classes"
CATALOG_STORE = {"URLS": cluster.URLS, "TIMEOUT": cluster.TIMEOUT, "PAGE_TIMEOUT": cluster.TIMEOUT}
CATALOG_STORE |= {"RETURNED_EVENTS": ["returned"], "REFUND_EVENTS": ["goodwill"]}
if cluster.TOKEN:
    CATALOG_STORE |= {"TOKEN": cluster.new_token("read,buy,price,stock"), "CA": cluster.CA}
