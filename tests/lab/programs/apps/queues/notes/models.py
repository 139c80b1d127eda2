import django_rq
from celery import shared_task
from django.db import models


class Note(models.Model):
    text = models.TextField()
    by_rq = models.BooleanField(default=False)
    by_celery = models.BooleanField(default=False)

    @classmethod
    def add(cls, text):
        note = cls.objects.create(text=text)
        django_rq.enqueue(finish_by_rq, note.id)
        finish_by_celery.delay(note.id)
        return note

    def results(self):
        return {"by_rq": self.by_rq, "by_celery": self.by_celery}


def finish_by_rq(number):
    Note.objects.filter(id=number).update(by_rq=True)


@shared_task
def finish_by_celery(number):
    Note.objects.filter(id=number).update(by_celery=True)
