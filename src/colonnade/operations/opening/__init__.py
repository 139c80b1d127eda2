"""How every operation begins: the lock, the checks before the work, the record of the run. Read opening.py first."""
