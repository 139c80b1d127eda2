"""What new workers and processes have to pass before they take over."""
