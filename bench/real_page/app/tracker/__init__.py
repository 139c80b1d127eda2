"""A task tracker: logins, a page with ten queries, and a form that writes a note."""
