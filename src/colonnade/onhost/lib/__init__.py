"""What steps and programs share. Standard library only."""
