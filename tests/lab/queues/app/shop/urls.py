import json

import django_rq
from django.http import HttpResponse
from django.urls import path

from shop import tasks

CLIENTS = 5


def health(request):
    return HttpResponse("ok")


def accept(request):
    key = json.loads(request.body)["key"]
    tasks.sql("INSERT INTO inbox VALUES (%s)", key)
    tasks.by_procrastinate.defer(key=key)
    tasks.by_celery.delay(key)
    tasks.by_huey(key)
    django_rq.enqueue(tasks.record, "rq", key)
    return HttpResponse("accepted")


def done(request, key):
    clients = tasks.sql("SELECT DISTINCT client FROM done WHERE key = %s", key)
    return HttpResponse(status=200 if len(clients) == CLIENTS else 404)


urlpatterns = [path("healthz", health), path("accept", accept), path("done/<key>", done)]
