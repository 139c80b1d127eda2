"""`db import URL` and `db follow` reach a database on another machine through a database server's real firewall."""

from __future__ import annotations

import asyncio
import re

import pytest

from colonnade.components.nftables.api import RULES, NftablesOptions
from colonnade.components.shared.postgres.paths import AS_POSTGRES
from colonnade.errors import UserError
from colonnade.model.resources import User
from colonnade.operations.dumps import dumps
from colonnade.operations.dumps.sources import source_of
from tests.operations.dumps.postgres_on_loopback import APP, SITE
from tests.sites import design_of, file_of, with_options

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
# Inside the container, which has no other network.
OTHER_MACHINE = """set -e; ip netns add old; ip link add out type veth peer name in netns old
ip addr add 198.51.100.1/24 dev out; ip link set out up
ip -n old addr add 198.51.100.2/24 dev in; ip -n old link set in up"""


def apply_firewall(primary, site):
    design = design_of(site)
    for _, user in design.servers[primary.server.name].all(User):
        primary.shell(f"id {user.name} || useradd {user.name}")
    primary.shell("nft -f -", file_of(design, primary.server.name, RULES))


def test_the_error_names_the_line_with_which_both_commands_work(session, databases):
    primary, old = databases.primary, databases.old
    old.control("stop")
    old.shell(f"{OTHER_MACHINE}; echo 'host all all all trust' >>{old.data}/pg_hba.conf")
    old.shell(
        f"nsenter --net=/run/netns/old {AS_POSTGRES} pg_ctl -D {old.data} -l {old.data}.log -o '-h 198.51.100.2' start"
    )
    old.sql("CREATE TABLE orders (id int PRIMARY KEY); INSERT INTO orders VALUES (1)", user=APP.name)
    source = source_of(f"postgresql://{APP.name}@198.51.100.2:{old.port}/{APP.name}")

    apply_firewall(primary, SITE)
    hint = re.escape(f'write egress = ["465/tcp", "587/tcp", "{old.port}/tcp"] in [firewall]')
    for command in (dumps.import_database, dumps.follow_database):
        with pytest.raises(UserError, match=hint):
            asyncio.run(command(session, APP, source, yes=True))
    session.site = with_options(SITE, NftablesOptions(egress=(f"{old.port}/tcp",)))
    with pytest.raises(UserError, match="colonnade apply, if egress"):
        asyncio.run(dumps.import_database(session, APP, source, yes=True))

    apply_firewall(primary, session.site)
    asyncio.run(dumps.import_database(session, APP, source, yes=True))
    assert primary.sql("TABLE orders") == "1"
    asyncio.run(dumps.follow_database(session, APP, source, yes=True))
    old.sql("INSERT INTO orders VALUES (2)")
    asyncio.run(dumps.finish_following(session, APP, source, yes=True))
    assert primary.sql("SELECT count(*) FROM orders") == "2"
