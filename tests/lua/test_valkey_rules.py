"""Where the write barrier confirms, and which answers it lets out, however the bytes are divided."""

import re

import pytest

from colonnade.components.local_proxy.scripts import WRITE_BARRIER_LUA
from tests.lua.rules import lua_with

REFUSAL = "-NOAUTH Authentication required.\r\n"
SIZES = (1, 2, 3, 7, 64, 10_000)


@pytest.fixture
def lua():
    return lua_with(*WRITE_BARRIER_LUA[:2]).globals()


def encoded(command):
    words = command.split()
    return f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)


def inline(command):
    return f"{command}\r\n"


def pieces(text, size):
    return [text[first : first + size] for first in range(0, len(text), size)]


def forwarded(lua, parts):
    """Returns what Valkey gets, with | for each confirmation."""
    commands, waiting, sent = lua.new_commands(), "", ""
    for part in parts:
        waiting, needs_confirmation = waiting + part, True
        while needs_confirmation:
            count, needs_confirmation = lua.scan_commands(commands, waiting)
            sent, waiting = sent + waiting[:count] + "|" * needs_confirmation, waiting[count:]
            if needs_confirmation:
                lua.note_confirmation(commands)
    return sent


@pytest.mark.parametrize("form", [encoded, inline])
@pytest.mark.parametrize(
    "script",
    [
        "GET a, hgetall b, PING, XREAD BLOCK 0 STREAMS a $",
        "GET a, SET set *1 |",
        "A.NEW.COMMAND |",
        f"LPUSH a {'x' * 200} |, QUIT",
        "WATCH a, MULTI, SET a 1, BRPOP a 0, GET a, EXEC |",
        "MULTI, GET a, EXEC, MULTI, SET a 1, DISCARD",
        "SET a 1 |, MULTI, SET a 2",
        "GET a |, BRPOP a 0 |, BRPOP a 0, SET a 1 |, BLMOVE a b LEFT LEFT 0",
        "SET a 1 |, SUBSCRIBE news",
        "DEL a |, CLIENT REPLY OFF, DEL a, BRPOP a 0, client reply on, DEL a |",
        "CLIENT REPLY SKIP, DEL a, CLIENT SETNAME off, CLIENT ID, DEL a |",
    ],
)
def test_a_confirmation_follows_each_write_where_valkey_accepts_it(lua, script, form):
    commands = [(form(command.rstrip(" |")), "|" * command.endswith("|")) for command in script.split(", ")]
    for size in SIZES:
        parts = pieces("".join(command for command, _ in commands), size)
        assert forwarded(lua, parts) == "".join(map("".join, commands))


def test_writes_that_arrive_together_share_a_confirmation_and_an_endless_pipeline_gets_some(lua):
    write = encoded("INCR n")
    assert forwarded(lua, [write * 3]) == write * 3 + "|"
    assert forwarded(lua, [write + write[:14], write[14:] + write[:14]]) == f"{write}{write}|{write[:14]}"


def test_another_protocol_is_an_error(lua):
    with pytest.raises(Exception, match="does not speak"):
        forwarded(lua, ["*x" * 40])


def delivered(lua, text, size):
    """`text` has [N] where Valkey answers a confirmation. Returns what the client gets, and whether it stays."""
    marker = lua.confirmation(2, 1).split()[0]
    answers = lua.new_answers()
    for number in range(text.count("[")):
        answers.awaited[number + 1] = 2
    # So does Valkey 9 before a login.
    text = text.replace("[refused]", REFUSAL * 3)
    text = re.sub(r"\[(.*?)\]", rf"-ERR unknown command '{marker}', with args: \r\n:0\r\n\1\r\n", text, flags=re.S)
    stays = all(lua.take_answers(answers, part, False) for part in pieces(text, size))
    return "".join(answers.ready[number + 1] for number in range(answers.ready.last)), stays


@pytest.mark.parametrize("size", SIZES)
@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("+OK\r\n[:2]:5\r\n[:4]$1\r\na\r\n", ("+OK\r\n:5\r\n$1\r\na\r\n", True)),
        ("+OK\r\n[:2]:5\r\n[:1]", ("+OK\r\n", False)),
        ("+OK\r\n[-UNBLOCKED now a replica]", ("", False)),
        ("-NOAUTH log in\r\n[-NOAUTH log in]", ("-NOAUTH log in\r\n", True)),
        (f"-WRONGPASS\r\n{REFUSAL}[refused]", (f"-WRONGPASS\r\n{REFUSAL}", True)),
        (f"$102\r\n{REFUSAL * 3}\r\n[:2]", (f"$102\r\n{REFUSAL * 3}\r\n", True)),
        ("+OK\r\n[>2\r\n$4\r\n:9\r\n\r\n*1\r\n_\r\n:2]", ("+OK\r\n>2\r\n$4\r\n:9\r\n\r\n*1\r\n_\r\n", True)),
        ("+OK\r\n[>1\r\n:9\r\n:0]", ("", False)),
        (f"$9000\r\n{'x' * 9000}\r\n[:2]", (f"$9000\r\n{'x' * 9000}\r\n", True)),
    ],
    ids=[
        "confirmed",
        "too few",
        "demoted",
        "only errors",
        "no login",
        "a value like refusals",
        "push",
        "a push is no confirmation",
        "large",
    ],
)
def test_answers_leave_only_behind_a_confirmation_by_enough_replicas(lua, text, expected, size):
    assert delivered(lua, text, size) == expected
