from django.db import migrations, models


class Migration(migrations.Migration):
    operations = [
        migrations.CreateModel(
            "Note",
            [
                ("id", models.BigAutoField(primary_key=True)),
                ("text", models.TextField()),
                ("by_rq", models.BooleanField(default=False)),
                ("by_celery", models.BooleanField(default=False)),
            ],
        ),
    ]
