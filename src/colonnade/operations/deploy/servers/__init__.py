"""Takes the app servers from one generation to the next."""
