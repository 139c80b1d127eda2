"""Programs that run on a server by themselves: a folder for each component that installs some."""
