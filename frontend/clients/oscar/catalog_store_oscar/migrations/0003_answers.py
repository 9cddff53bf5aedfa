"""Adds the staff's answers to the store's questions."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("catalog_store_oscar", "0002_restores")]

    operations = [migrations.AddField("Attempt", "answers", models.JSONField(default=dict))]
