"""Copies visitors' files to a site and from it; uploads.py lists the steps. Servers get components/uploads/."""
