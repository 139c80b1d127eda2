"""Builds, deploys and rolls back releases of an app, one server after the other. deploy.py lists the steps."""
