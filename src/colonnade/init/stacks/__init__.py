"""What frameworks and packages fix for all of their projects, as declarations."""
