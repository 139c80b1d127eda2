"""What an app's folder tells about it: read as source, never imported."""
