"""Updates of a serving site."""
