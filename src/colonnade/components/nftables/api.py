"""What other code may import of this component."""

from colonnade.components.nftables import RULES
from colonnade.components.nftables.nat import NAMES_UNIT, UNIT, lent_name_servers, nat_of, tunnel_peers
from colonnade.components.nftables.nat import PORT as NAT_PORT
from colonnade.components.nftables.options import NftablesOptions

__all__ = ["NAMES_UNIT", "NAT_PORT", "RULES", "UNIT", "NftablesOptions", "lent_name_servers", "nat_of", "tunnel_peers"]
