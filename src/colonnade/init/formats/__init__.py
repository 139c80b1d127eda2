"""The readers of deployment files. Each returns declarations, and knows nothing of the spec that is being written."""
