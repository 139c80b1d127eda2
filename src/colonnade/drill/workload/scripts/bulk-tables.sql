-- noqa: disable=RF04
CREATE TABLE colonnade_drill.data (id bigint PRIMARY KEY, text text NOT NULL);
CREATE TABLE colonnade_drill.bulk (LIKE colonnade_drill.data);
