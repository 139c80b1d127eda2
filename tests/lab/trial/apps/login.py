import right
from right import app

__all__ = ["app"]


class Memory(dict):
    set = dict.__setitem__


right.cache = Memory()
