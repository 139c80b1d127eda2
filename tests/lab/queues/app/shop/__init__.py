from shop.celery import app as app
