"""An app whose page /begin gives Celery and RQ a task of 90 s each."""

import os
import time

from celery import Celery
from redis import Redis
from rq import Queue

celery = Celery(broker=os.environ["REDIS_URL"])


def work(queue):
    os.write(1, f"{queue} begins its task\n".encode())
    time.sleep(90)
    os.write(1, f"{queue} has finished its task\n".encode())


@celery.task
def work_in_celery():
    work("celery")


def app(environ, start_response):
    if environ["PATH_INFO"] == "/begin":
        work_in_celery.delay()
        Queue(connection=Redis.from_url(os.environ["REDIS_URL"])).enqueue("queues.work", "rq")
    start_response("200 OK", [])
    return [b"ok"]
