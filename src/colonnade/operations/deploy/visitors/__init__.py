"""Follows what visitors get while an app changes, and afterwards. `observe/visitors/` judges it."""
