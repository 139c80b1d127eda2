from tests.golden.test_accepted import root

__all__ = ["root"]
