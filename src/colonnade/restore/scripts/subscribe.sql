-- The statement contains a password, and one that fails would be logged in full.
SET log_min_error_statement = 'panic';
SET log_statement = 'none';
SET log_min_duration_statement = -1;
-- The linter knows no variable of psql in these places.
CREATE SUBSCRIPTION :"name" CONNECTION :'connection' PUBLICATION colonnade; -- noqa: PRS
