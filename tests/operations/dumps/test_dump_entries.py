"""Who loads each entry of a dump of the site's own database, and how many locks the dump gets."""

import pytest

from colonnade.onhost.programs.pgbackrest.sandbox import locks_for_dump
from colonnade.operations.dumps.dump_entries import Batch, Entries, sort_entries

APP, SUPERUSER = (Entries([Batch(role, ["7"])]) for role in ("web", "postgres"))
AFTER_ROWS = Entries(after_rows=[Batch("web", ["7"])])
SUPERUSERS = ("postgres", "the admin")
LOADERS = {"1259 16500": "web", "2605 16510": "postgres"}
LAST, NOBODY = Entries(last=["7"]), Entries()


@pytest.mark.parametrize(
    ("line", "entries"),
    [
        ("7; 1259 16386 TABLE public orders web", APP),
        ("7; 1259 16386 TABLE public ACL postgres web", APP),
        ("7; 3079 16390 EXTENSION - citext ", APP),
        ("7; 2615 2200 SCHEMA - public pg_database_owner", NOBODY),
        ("7; 2615 16400 SCHEMA - tenant web", APP),
        ("7; 2615 16400 SCHEMA - topology postgres", NOBODY),
        ("7; 0 0 ACL pg_catalog FUNCTION lo_create(oid) postgres", LAST),
        ("7; 826 16410 DEFAULT ACL - DEFAULT PRIVILEGES FOR FUNCTIONS web", LAST),
        ("7; 0 0 COMMENT - EXTENSION postgis ", LAST),
        ("7; 6104 16420 PUBLICATION - changes postgres", LAST),
        ("7; 3466 16430 EVENT TRIGGER - log postgres", LAST),
        ("7; 1259 16440 TABLE public audit postgres", SUPERUSER),
        ("7; 1259 16440 TABLE public audit the admin", SUPERUSER),
        ("7; 1259 16440 TABLE public audit anna", APP),
        ("7; 1259 16500 TABLE public parent_of_the_apps_table postgres", APP),
        ("7; 0 16500 TABLE DATA public parent_of_the_apps_table postgres", SUPERUSER),
        ("7; 2605 16510 CAST - CAST (integer AS text) ", SUPERUSER),
        ("7; 0 0 SHELL TYPE public cents web", SUPERUSER),
        ("7; 1259 16450 INDEX public orders_day web", APP),
        ("7; 2606 16460 FK CONSTRAINT public orders orders_shop web", APP),
        ("7; 2606 16470 CHECK CONSTRAINT public orders is_paid web", AFTER_ROWS),
        ("7; 2620 16480 TRIGGER public orders stamp web", AFTER_ROWS),
        ("7; 0 16386 ROW SECURITY public orders web", AFTER_ROWS),
        (";     Dumped by pg_dump version: 17.11", NOBODY),
    ],
)
def test_the_superuser_loads_only_objects_of_superusers_and_privileges_come_last(line, entries):
    assert sort_entries(f"{line}\n", "web", SUPERUSERS, ["public", "topology"], LOADERS) == entries


def test_the_owners_take_turns_in_the_order_of_the_dump():
    listing = "".join(f"{n}; 0 0 VIEW public v {owner}\n" for n, owner in enumerate(("web", "web", "postgres", "web")))
    batches = sort_entries(listing, "web", SUPERUSERS, [], {}).first
    assert batches == [("web", ["0", "1"]), ("postgres", ["2"]), ("web", ["3"])]


@pytest.mark.parametrize(("files", "connections", "locks"), [(300, 100, 6), (14_300, 100, 286), (14_300, 25, 1144)])
def test_a_copy_gets_two_locks_for_each_file(files, connections, locks):
    assert locks_for_dump(files, connections) == locks
