"""What `recover` has found on the servers that answer."""

from __future__ import annotations

from dataclasses import dataclass, field

from colonnade.components.etcd.api import Comparison


@dataclass(frozen=True, slots=True)
class Voter:
    """A member of etcd."""

    name: str
    has_data: bool = True
    is_started: bool = True
    has_quorum: bool = True
    index: int = 0
    """Of the last entry that it knows to be committed."""
    hears_leader: bool = False


@dataclass(frozen=True, slots=True)
class Member:
    """A database server."""

    name: str
    has_data: bool = True
    is_started: bool = True
    """Patroni's unit."""
    role: str = ""
    """primary or replica; empty unless PostgreSQL runs and Patroni answers."""
    is_confirming: bool = False
    """Of a primary: a replica confirms its commits."""
    progress: str = ""
    is_configured: bool = True
    """An apply has set up Patroni there."""
    has_repository: bool = False
    """It keeps backups and archived WAL on its own disk."""
    is_held: bool = False
    """A recovery that has not finished keeps its Patroni from starting."""
    has_current_disk: bool = True
    """Its stamp is not below that in etcd. Otherwise its disk was reset, or nothing shows that it was not."""


@dataclass(frozen=True, slots=True)
class Cluster:
    """Patroni's keys in etcd."""

    last_primary: str = ""
    confirming: frozenset[str] = frozenset()
    """Replicas that may have confirmed its last commits."""
    quorum: int = 0
    """So many of them may lack a commit."""
    position: int = 0
    """Of the last primary, at most a second before it was lost."""
    is_strict: bool = False
    is_paused: bool = False


@dataclass(frozen=True, slots=True)
class State:
    voters: tuple[Voter, ...]
    members: tuple[Member, ...]
    cluster: Cluster | None
    """None while etcd does not answer."""
    voters_needed: int
    """The majority of those in the spec."""
    members_in_spec: int
    outvoted: tuple[str, ...] = ()
    """Load balancers and cache servers that do not serve, because too many of the others are lost."""
    hashes: Comparison = field(default_factory=Comparison)
