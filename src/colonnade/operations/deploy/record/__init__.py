"""What the servers remember of an app: its state, and the history of its changes."""
