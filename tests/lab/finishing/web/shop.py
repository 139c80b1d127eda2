"""An app whose page /begin gives each Celery queue a task. As a program, it holds sessions and never finishes."""

import os
import signal
import time

import psycopg
from celery import Celery

celery = Celery(broker=os.environ["REDIS_URL"])


@celery.task
def work(queue):
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    os.write(1, f"{queue} began task {os.getpid()}\n".encode())
    signal.sigwait([signal.SIGUSR1])
    os.write(1, f"{queue} finished its task\n".encode())


def app(environ, start_response):
    for queue in ("variable", "script") if environ["PATH_INFO"] == "/begin" else ():
        work.apply_async([queue], queue=queue)
    start_response("200 OK", [])
    return [b"ok"]


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    sessions = [psycopg.connect(os.environ["DATABASE_SESSION_URL"]) for _ in range(10)]
    time.sleep(86400)
