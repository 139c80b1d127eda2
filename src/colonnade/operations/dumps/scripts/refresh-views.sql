-- Refreshes the materialized views of the JSON list :'views'. PostgreSQL runs the query of each as its owner.
-- The catalog does not know what a function reads. So all are emptied first: a view that reads another one too early
-- fails instead of keeping old values, and is tried again after the others.
SET row_security = on;
SELECT set_config('colonnade.views', :'views', false) AS ignored \gset
DO $$
DECLARE
    waiting regclass[] := ARRAY(SELECT json_array_elements_text(current_setting('colonnade.views')::json)::regclass);
    untried regclass[];
    target regclass;
    problem text;
BEGIN
    FOREACH target IN ARRAY waiting LOOP
        EXECUTE format('REFRESH MATERIALIZED VIEW %s WITH NO DATA', target);
    END LOOP;
    WHILE cardinality(waiting) > 0 LOOP
        untried := waiting;
        FOREACH target IN ARRAY untried LOOP
            BEGIN
                EXECUTE format('REFRESH MATERIALIZED VIEW %s', target);
                waiting := array_remove(waiting, target);
            EXCEPTION WHEN object_not_in_prerequisite_state THEN
                problem := SQLERRM;
            END;
        END LOOP;
        IF waiting = untried THEN
            RAISE 'cannot refresh %: %', array_to_string(waiting, ', '), problem;
        END IF;
    END LOOP;
END $$;
