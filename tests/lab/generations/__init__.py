"""Every change to a running app, on a site of one server."""
