"""The files that a deploy collects, fetches and sends."""
