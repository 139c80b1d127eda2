"""PostgreSQL itself. Patroni runs it, pgBackRest archives it and PgBouncer pools it, so it belongs to none of them."""
