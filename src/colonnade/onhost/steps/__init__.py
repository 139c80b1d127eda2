"""Functions that the operator's computer runs on servers. They use Python's standard library only.

    outputs = await ask(remote, run_commands, commands=["uptime"], timeout=5)

`remote/agent.py` sends the function's module, the modules that it imports, and the arguments. mypy checks the call
against the function. Arguments and results travel as JSON, so a tuple arrives as a list.
"""
