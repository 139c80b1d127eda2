"""Who reaches an app's servers, and how: an operator, a developer or a deploy key."""
