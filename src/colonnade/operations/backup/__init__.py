"""Lists, makes and verifies backups; backup.py lists the steps. What servers run is in components/pgbackrest/."""
