from string import ascii_lowercase

from django.db import models
from pgvector.django import HnswIndex, L2Distance, VectorField


class Note(models.Model):
    text = models.TextField()
    embedding = VectorField(dimensions=26)

    class Meta:
        indexes = [HnswIndex(name="similar_notes", fields=["embedding"], opclasses=["vector_l2_ops"])]

    @classmethod
    def add(cls, text):
        return cls.objects.create(text=text, embedding=[text.count(letter) for letter in ascii_lowercase])

    def results(self):
        others = Note.objects.exclude(text=self.text).order_by(L2Distance("embedding", self.embedding))
        return {"nearest": others.values_list("text", flat=True).first()}
