-- Appends the element $2 to the list with the key $1.
INSERT INTO colonnade_drill.append AS own VALUES ($1, ARRAY[$2::bigint])
ON CONFLICT (key) DO UPDATE SET list = own.list || $2::bigint
