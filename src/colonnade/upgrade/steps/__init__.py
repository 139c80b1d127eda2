"""The steps of an upgrade that run on a server. Like `onhost/steps/`, they use the standard library alone."""
