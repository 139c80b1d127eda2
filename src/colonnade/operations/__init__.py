"""What an operator does to a site, one module for each. They print nothing and need no terminal:

session = load_session(Path("colonnade.toml"), None, Operator(log=print))
asyncio.run(apply(session, yes=True))
"""
