"""What libraries ask of Valkey. It runs with the app's packages, and prints the results for a URL or its own."""

import json
import os
import sys
import time

import valkey

client = valkey.from_url(sys.argv[1] if sys.argv[1:] else os.environ["VALKEY_URL"], decode_responses=True)
run = client.execute_command
LIBRARY = "#!lua name=shop\nredis.register_function('twice', function(keys, args) return 2 * args[1] end)"
PASSWORDS = ("primaryauth", "masterauth", "requirepass", "tls-key-file-pass")


def heard(channel, *command):
    with client.pubsub(ignore_subscribe_messages=True) as listener:
        listener.subscribe(channel)
        listener.get_message(timeout=5)
        run(*command)
        deadline = time.monotonic() + 10
        while time.monotonic() < deadline:
            if message := listener.get_message(timeout=1):
                return message["data"]
    return None


def refusal(*command):
    try:
        run(*command)
    except valkey.ResponseError as error:
        return type(error).__name__
    return "allowed"


ALIKE = {
    "CLIENT LIST": lambda: [client.client_setname("rq"), "rq" in {entry["name"] for entry in client.client_list()}],
    "CLIENT NO-EVICT": lambda: run("CLIENT", "NO-EVICT", "off"),
    "CONFIG GET": lambda: client.config_get("maxmemory-policy"),
    "no password": lambda: {value for name, value in client.config_get("*").items() if name in PASSWORDS} == {""},
    "INFO": lambda: client.info("memory")["maxmemory_policy"],
    "ROLE": lambda: run("ROLE")[0],
    "LASTSAVE": lambda: bool(client.lastsave()),
    "scripts": lambda: client.register_script("return redis.call('INCRBY', KEYS[1], 7)")(["seven"]),
    "functions": lambda: [client.function_load(LIBRARY, replace=True), client.fcall("twice", 0, 4)],
    "transactions": lambda: client.pipeline().rpush("jobs", "b", "a").sort("jobs", alpha=True).execute(),
    "blocking": lambda: client.blmove("jobs", "begun", 1),
    "streams": lambda: [client.xgroup_create("log", "g", mkstream=True), client.xadd("log", {"a": 1}, id="1-1")],
    "KEYS": lambda: sorted(client.keys("[bj]*")),
    "MEMORY USAGE": lambda: client.memory_usage("jobs") > 0,
    "channels": lambda: heard("news", "PUBLISH", "news", "hello"),
    "notifications": lambda: heard("__keyevent@0__:expired", "SET", "short", 1, "PX", 50),
    "SWAPDB": lambda: client.swapdb(1, 2),
    "FLUSHDB": client.flushdb,
}
# Each would change nothing if it were allowed.
REFUSED = ("CONFIG SET hz 5", "ACL LIST", "REPLICAOF NO ONE", "BGREWRITEAOF")

client.flushdb()
alike = {name: behaviour() for name, behaviour in ALIKE.items()}
print(json.dumps({"alike": alike, "refused": {command: refusal(*command.split()) for command in REFUSED}}))
