"""All Python that runs on servers: `lib/`, the `steps/` that an operator calls, and `programs/`."""
