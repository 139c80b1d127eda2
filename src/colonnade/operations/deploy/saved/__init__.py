"""The copies of releases beside the backups, for a site that has lost its servers."""
