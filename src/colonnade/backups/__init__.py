"""What commands do with backups: list them, try a bucket, keep releases. Servers get components/pgbackrest/."""
