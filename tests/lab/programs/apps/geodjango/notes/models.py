from django.contrib.gis.db import models
from django.contrib.gis.db.models.functions import Distance
from django.contrib.gis.geos import Point

VIENNA, PARIS = Point(16.3738, 48.2082, srid=4326), Point(2.3522, 48.8566, srid=4326)


class Note(models.Model):
    text = models.TextField()
    place = models.PointField(geography=True)

    @classmethod
    def add(cls, text):
        return cls.objects.create(text=text, place=VIENNA)

    def results(self):
        note = Note.objects.annotate(distance=Distance("place", PARIS)).get(id=self.id)
        return {"km_to_paris": round(note.distance.km, -1)}
