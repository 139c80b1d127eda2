"""What a site costs for a real page: a Django app on one server, on three, and on a plain server without colonnade."""
