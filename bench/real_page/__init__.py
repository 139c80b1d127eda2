"""What a site costs for a real page: a Django app on one server and on three, against servers set up by hand."""
