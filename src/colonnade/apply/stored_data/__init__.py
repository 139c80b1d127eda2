"""The data that a site stores, and the edits of a spec that cut it off: docs/design/stored-data.md."""
