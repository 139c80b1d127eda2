"""What visitors get while an app changes, and afterwards."""
