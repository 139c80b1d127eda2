"""What will break in the next weeks: every component's diagnostics, their answers, findings. Only reads."""
