"""Where PostgreSQL is on the sites that tests set up."""

from colonnade.model.postgres import DEFAULT

BIN, DATA = DEFAULT.bin, DEFAULT.data
