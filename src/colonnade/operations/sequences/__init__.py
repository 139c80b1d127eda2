"""Keeps a database whose history goes back from giving out an ID a second time: docs/design/backups.md."""
