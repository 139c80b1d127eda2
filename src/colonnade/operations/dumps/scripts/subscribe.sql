-- The statement contains a password, and one that fails would be logged in full.
SET log_min_error_statement = 'panic';
SET log_statement = 'none';
SET log_min_duration_statement = -1;
-- By default the old database is told that a row has arrived before a replica has it, and never sends it again.
-- The linter knows no variable of psql in these places.
CREATE SUBSCRIPTION :"name" CONNECTION :'connection' PUBLICATION colonnade WITH (synchronous_commit = 'on'); -- noqa: PRS
