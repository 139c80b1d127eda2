-- Ends a `db follow` that was begun before: a database with a subscription cannot be dropped.
\connect :"app"
-- The linter knows no variable of psql in this place.
DROP SUBSCRIPTION IF EXISTS :"subscription"; -- noqa: PRS
