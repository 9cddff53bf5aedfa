from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("catalog_store_oscar", "0001_initial")]

    operations = [
        migrations.AddField("Attempt", "former_keys", models.JSONField(default=list)),
        migrations.CreateModel(
            name="FeedPosition",
            fields=[
                ("id", models.PositiveSmallIntegerField(default=1, primary_key=True, serialize=False)),
                ("cursor", models.TextField()),
            ],
        ),
    ]
