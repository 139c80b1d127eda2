from django.db import migrations, models
from pgvector.django import HnswIndex, VectorExtension, VectorField


class Migration(migrations.Migration):
    operations = [
        VectorExtension(),
        migrations.CreateModel(
            "Note",
            [
                ("id", models.BigAutoField(primary_key=True)),
                ("text", models.TextField()),
                ("embedding", VectorField(dimensions=26)),
            ],
        ),
        migrations.AddIndex("Note", HnswIndex(name="similar_notes", fields=["embedding"], opclasses=["vector_l2_ops"])),
    ]
