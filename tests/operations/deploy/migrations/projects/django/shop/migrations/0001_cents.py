from django.db import migrations, transaction


def to_cents(apps, schema_editor):
    for last in (10, 20, 30):
        with transaction.atomic():
            schema_editor.execute(
                "UPDATE prices SET amount = amount * 100 WHERE id BETWEEN %s AND %s", (last - 9, last)
            )


class Migration(migrations.Migration):
    atomic = False
    operations = [migrations.RunPython(to_cents)]
