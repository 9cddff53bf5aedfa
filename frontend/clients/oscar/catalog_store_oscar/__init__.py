"""Keeps the stock of a django-oscar shop in catalog-store. See docs/developer/existing-shop.md."""
