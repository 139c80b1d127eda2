from tests.lab.trio_fixtures import site, three_servers

__all__ = ["site", "three_servers"]
