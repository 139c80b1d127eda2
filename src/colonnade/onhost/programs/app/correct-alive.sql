-- A run that was lost while the database's clock was ahead would count as alive until that time.
UPDATE colonnade.runs SET alive = now()
WHERE job = %(job)s AND ended IS NULL AND alive > clock_timestamp()
