"""How much disk a copy of the database needs."""


def room_for_copy(database_size: int) -> int:
    """Returns the bytes for a copy, with a quarter more for the WAL that the copy replays."""
    return database_size * 5 // 4


def room_for_conversion(database_size: int) -> int:
    """Returns the bytes for a copy, its compressed dump, and the new database with its WAL."""
    return database_size * 11 // 4
