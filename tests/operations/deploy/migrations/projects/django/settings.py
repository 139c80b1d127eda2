INSTALLED_APPS = ["django.contrib.contenttypes", "django.contrib.auth", "shop"]
# libpq finds the rest in the environment.
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "web"}}
TIME_ZONE = "Europe/Vienna"
