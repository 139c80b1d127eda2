from django.db import migrations


class Migration(migrations.Migration):
    operations = (
        migrations.RunSQL("CREATE TABLE done (client text, key text, at timestamptz DEFAULT now())"),
        migrations.RunSQL("CREATE TABLE inbox (key text)"),
        migrations.RunSQL("CREATE TABLE loops (server text PRIMARY KEY, at timestamptz)"),
    )
