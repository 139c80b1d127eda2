from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [("shop", "0001_cents")]
    operations = [migrations.RunSQL("ALTER TABLE entries ADD COLUMN note text")]
