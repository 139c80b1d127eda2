from django.db import models, transaction
from procrastinate.contrib.django import app


class Note(models.Model):
    text = models.TextField()
    done = models.BooleanField(default=False)

    @classmethod
    @transaction.atomic
    def add(cls, text):
        note = cls.objects.create(text=text)
        finish.defer(number=note.id)
        return note

    def results(self):
        return {"done": self.done}


@app.task
def finish(number):
    Note.objects.filter(id=number).update(done=True)
