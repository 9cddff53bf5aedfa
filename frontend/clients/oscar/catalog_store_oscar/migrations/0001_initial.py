import uuid

from django.db import migrations, models


class Migration(migrations.Migration):
    initial = True

    operations = [
        migrations.CreateModel(
            name="Attempt",
            fields=[
                ("key", models.UUIDField(default=uuid.uuid4, primary_key=True, serialize=False)),
                ("order_number", models.CharField(db_index=True, max_length=128)),
                ("units", models.JSONField(default=dict)),
                ("created", models.DateTimeField(auto_now_add=True)),
                ("is_placed", models.BooleanField(default=False)),
                ("is_pending", models.BooleanField(db_index=True, default=False)),
            ],
        ),
    ]
