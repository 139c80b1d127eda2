"""Replaces passwords, keys and the certificate authority of a serving site. rotate.py lists the steps."""
