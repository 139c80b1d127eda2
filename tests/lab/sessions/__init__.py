"""Session connections, the budget of connections, and migrations beside visitors."""
