"""A plain loop. It logs its errors, and never connects again."""

import os
import tempfile
import time
from pathlib import Path

from django.core.management import BaseCommand
from django.db import Error
from shop.tasks import sql

TAKE = "WITH taken AS (DELETE FROM inbox RETURNING key) INSERT INTO done SELECT 'loop', key FROM taken"
ALIVE = "INSERT INTO loops VALUES (%s, now()) ON CONFLICT (server) DO UPDATE SET at = now()"


class Command(BaseCommand):
    def handle(self, **options):
        while True:
            Path(tempfile.gettempdir(), "alive").touch()
            try:
                sql(TAKE)
                sql(ALIVE, os.environ["COLONNADE_SERVER"])
            except Error as error:
                self.stderr.write(str(error))
            time.sleep(1)
