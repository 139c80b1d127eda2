"""What other code may import of this component."""

from colonnade.components.nftables.nat import UNIT, nat_of, tunnel_peers
from colonnade.components.nftables.options import NftablesOptions

__all__ = ["UNIT", "NftablesOptions", "nat_of", "tunnel_peers"]
