"""Each task adds a row to the ledger `done`."""

import time

from celery import shared_task
from django.db import connection
from huey import crontab
from huey.contrib.djhuey import db_periodic_task, db_task
from procrastinate.contrib.django import app


def sql(statement, *values):
    with connection.cursor() as cursor:
        cursor.execute(statement, values)
        return cursor.fetchall() if cursor.description else []


def record(client, key):
    # Long enough that a deploy meets running tasks.
    time.sleep(1)
    sql("INSERT INTO done VALUES (%s, %s)", client, key)


@shared_task
def by_celery(key):
    record("celery", key)


@shared_task
def by_beat():
    record("beat", "")


@db_task()
def by_huey(key):
    record("huey", key)


@db_periodic_task(crontab(minute="*"))
def each_minute():
    record("periodic", "")


@app.task
def by_procrastinate(key):
    record("procrastinate", key)
