"""From an app's folder to the bundle that servers get: packages, static files, layers."""
