#!/usr/bin/python3 -I
# managed by colonnade: change colonnade.toml and apply, not this file
"""Starts Patroni with two repairs.

- An error of one etcd member makes it ask the next member. For example, a leader of etcd whose disk was slow answers
  the renewal of a lease with "not a primary lessor". Patroni 4.0 takes every error that it does not know for a lost
  lease, and stops a healthy primary at once.
- Only a primary writes /failsafe. Patroni lets every holder of the leader key write the members that it sees, and
  elects no others. So a candidate that is refused or crashes would bar the members that start later, for good.
  A primary whose commits wait for any replica writes an empty list, which bars nobody.

This is a single file, because Patroni imports it again each time it starts PostgreSQL.
"""

from __future__ import annotations

from typing import Any

# gRPC's code. Patroni also gives it to each error that it cannot parse, or for which it has no class.
UNKNOWN = 2


def is_failure_of_member(code: int | None) -> bool:
    """Returns whether an error says nothing about the request. An answer that is not JSON has no code."""
    return code in (None, UNKNOWN)


def repair_etcd_client() -> None:
    """Turns a member's failure into a timeout. Patroni then asks the other members, and at last uses its failsafe."""
    from etcd import EtcdException
    from patroni.dcs.etcd3 import Etcd3Client

    # Another release of Patroni may lack this method, and must still start.
    read_answer = getattr(Etcd3Client, "_handle_server_response", None)
    if not read_answer:
        return

    def read_answer_or_time_out(client: Any, response: Any) -> Any:
        """Reads etcd's answer, and turns a failure of the member into a `TimeoutError`."""
        try:
            return read_answer(client, response)
        except EtcdException as error:
            if is_failure_of_member(getattr(error, "code", None)):
                raise TimeoutError(str(error)) from error
            raise

    Etcd3Client._handle_server_response = read_answer_or_time_out


def writes_failsafe(role: str) -> bool:
    return role in ("primary", "promoted")


def bars_nobody(voters: int, members: int) -> bool:
    """Returns whether a primary in strict quorum mode is alone, so that any replica may confirm its next commit."""
    return not voters or members <= 1


def repair_failsafe() -> None:
    """Makes a candidate leave /failsafe as the last primary has written it, and a lone primary empty it."""
    from patroni import global_config
    from patroni.ha import Ha

    list_members: Any = getattr(Ha, "_failsafe_config", None)

    def list_electable(ha: Any) -> Any:
        is_strict = global_config.is_quorum_commit_mode and global_config.is_synchronous_mode_strict
        if not writes_failsafe(ha.state_handler.role):
            return None
        is_alone = bars_nobody(len(ha.cluster.sync.voters), len(ha.cluster.members))
        return {} if is_strict and is_alone else list_members(ha)

    if list_members:
        Ha._failsafe_config = list_electable


if __name__ == "__main__":
    from patroni.__main__ import main

    repair_etcd_client()
    repair_failsafe()
    main()
