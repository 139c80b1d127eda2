-- What a conversion must keep. The app's user creates it.
SET ROLE web;
CREATE TYPE place AS (street text);
CREATE TABLE products (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    name text UNIQUE,
    upper_name text GENERATED ALWAYS AS (upper(name)) STORED,
    embedding vector(3),
    made_at place,
    price float8,
    added timestamptz DEFAULT clock_timestamp()
);
INSERT INTO products (name, embedding, made_at, price)
SELECT (ARRAY['ä', 'B', 'ß', 'é'])[n % 4 + 1] || n, ARRAY[n, n % 7, 1]::vector, ROW('Main')::place, 1.0 / n
FROM generate_series(1, 2000) AS n;
ALTER TYPE place ADD ATTRIBUTE town text;
ALTER TABLE products ADD CHECK (price > 0.5) NOT VALID;
CREATE INDEX ON products USING hnsw (embedding vector_l2_ops);
CREATE INDEX ON products (name COLLATE "de-x-icu");
CREATE TABLE orders (product bigint REFERENCES products, day date) PARTITION BY RANGE (day);
CREATE TABLE orders_2026 PARTITION OF orders FOR VALUES FROM ('2026-01-01') TO ('2027-01-01');
CREATE INDEX ON orders (day);
INSERT INTO orders SELECT id, '2026-03-01' FROM products;
CREATE MATERIALIZED VIEW stale_count AS SELECT count(*) FROM orders;
DELETE FROM orders WHERE product > 1000;
SELECT lo_from_bytea(4711, 'a large object');
RESET ROLE;
CREATE ROLE auditor;
GRANT SELECT (name) ON products TO auditor;
GRANT SELECT ON LARGE OBJECT 4711 TO auditor;
ALTER DEFAULT PRIVILEGES FOR ROLE web GRANT SELECT ON TABLES TO auditor;
ALTER DATABASE web SET lock_timeout = '7s';
