"""What several components need and none owns: rendering, certificates, usual faults, the sandbox, timeouts."""
