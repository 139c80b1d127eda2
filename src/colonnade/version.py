"""The version of colonnade. Monitors have a copy of `__init__.py`: a version there would restart their dashboards."""

VERSION = "0.8.0.dev0"
