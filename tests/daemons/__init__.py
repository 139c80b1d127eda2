"""Real daemons with the files of a site, in containers that share one loopback interface."""
