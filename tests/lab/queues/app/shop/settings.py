"""Each library has its defaults, except for the number of Celery's children, which follows the computer."""

import os

INSTALLED_APPS = ["django_rq", "huey.contrib.djhuey", "procrastinate.contrib.django", "shop"]
INSTALLED_APPS += ["django.contrib.auth", "django.contrib.contenttypes", "django.contrib.staticfiles"]
ROOT_URLCONF = "shop.urls"
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "CONN_MAX_AGE": 600}}
RQ_QUEUES = {"default": {"URL": os.environ["REDIS_URL"]}}
HUEY = {"name": "shop", "url": os.environ["REDIS_URL"]}
CELERY_BROKER_URL = os.environ["REDIS_URL"]
CELERY_WORKER_CONCURRENCY = 1
CELERY_BEAT_SCHEDULE = {
    "often": {"task": "shop.tasks.by_beat", "schedule": 10},
    "daily": {"task": "shop.tasks.by_beat", "schedule": 86400},
}
