"""A traceback is one entry, a request is one line, and filters take or leave whole entries."""

from __future__ import annotations

import json
import traceback

import pytest

from colonnade.cli.output.logs import writer
from colonnade.errors import Exit, UserError
from colonnade.model.site import Role
from colonnade.model.suggested_commands import Completion
from colonnade.observe.log_filter import is_selected, log_readers, parse_filter
from colonnade.observe.logs import Selection
from colonnade.observe.request_logs import Period, errors_during, failed_attempts
from colonnade.onhost.lib.entry_filter import LogFilter
from colonnade.onhost.lib.log_entries import HOLD, MOST_WAITING, SETTLED, Grouping, grouped, last_entries
from colonnade.onhost.lib.log_lines import ERROR, INFO, WARNING, Line
from colonnade.spec import load
from tests.promises.specs import SITE, write_project
from tests.sites import design_of, designed

IN_LAB = Completion({"-e": "lab"})
ID = "0ea4cf7c-9f5f-4a2b-8a0e-5ad1c2d3e4f5"
COMMON = {"id": ID, "client": "203.0.113.9", "method": "GET", "path": "/boom", "status": 500, "app": "web"}
BALANCER = {**COMMON, "frontend": "https", "server": "web1", "tls": "TLSv1.3", "total_ms": 12, "state": "----"}
WEB = {**COMMON, "time": 10.0, "seconds": 0.01, "app_seconds": "0.009", "worker": "app1-2b 0 0 9", "host": "shop.test"}
PROXY = {"id": ID, "frontend": "app-web", "server": "app1-2b", "status": 500, "total_ms": 9, "cause": "-"}
READABLE = f"500 GET shop.test/boom 12 ms app=web client=203.0.113.9 worker=app1-2b id={ID}"
STACKS = {
    "Node": "TypeError: x is undefined\n    at get (/app/a.js:3:9)\n    at next (node:b:1:2) {\n  code: 7\n}",
    "Ruby": "NoMethodError (undefined method 'x' for nil):\napp/controllers/a.rb:3:in 'index'\nlib/b.rb:9:in `call'",
    "Java": "java.lang.IllegalStateException: x\n\tat a.B.c(B.java:3)\nCaused by: y\n\tat a.D.e(D.java:4)",
    "Go": "panic: x\ngoroutine 1 [running]:\nmain.get(0xc0, 0x1)\n\t/app/main.go:8 +0x1d\ncreated by main.main",
    "PHP": "PHP Fatal error:  Uncaught Exception: x\nStack trace:\n#0 /app/index.php(3): get()\n#1 {main}",
}


def python_error(path="/boom"):
    """Returns what Django prints for a chained exception whose text has two lines. The journal drops empty lines."""
    try:
        try:
            json.loads("{")
        except ValueError as error:
            raise RuntimeError('relation "x" does not exist\nLINE 1: SELECT 1 FROM x') from error
    except RuntimeError:
        return f"Internal Server Error: {path}\n{traceback.format_exc()}".replace("\n\n", "\n").strip()


def printed(text, time=10.0, process="1", step=1e-5):
    rows = enumerate(text.splitlines())
    return [Line(time + n * step, "app1", "colonnade-web@2b", INFO, row, process=process) for n, row in rows]


def request_lines(**changes):
    records = (("colonnade-endpoints", PROXY), ("nginx", WEB), ("haproxy", BALANCER))
    return [Line(10.0, "web1", unit, INFO, json.dumps({**record, **changes})) for unit, record in records]


def texts(lines):
    return [entry.text for entry in grouped(lines)]


@pytest.mark.parametrize("stack", [python_error(), *STACKS.values()], ids=["Python", *STACKS])
def test_a_stack_is_one_error(stack):
    entries = grouped([*printed("[INFO] before", 9), *printed(f"{stack}\n[INFO] after")])
    expected = [("[INFO] before", INFO), (stack, ERROR), ("[INFO] after", INFO)]
    assert [(entry.text, entry.priority) for entry in entries] == expected


def test_a_traceback_behind_a_level_has_that_level():
    text = "12:00:00 WARNING: " + python_error().partition("\n")[2]
    assert [(entry.text, entry.priority) for entry in grouped(printed(text))] == [(text, WARNING)]


def test_tracebacks_in_a_row_stay_apart():
    first, second = python_error("/a"), python_error("/b")
    assert texts(printed(f"{first}\n{second}")) == [first, second]


def test_tracebacks_of_two_processes_are_not_mixed():
    first, second = python_error("/a"), python_error("/b")
    assert texts([*printed(first), *printed(second, 10.000001, "2")]) == [first, second]


@pytest.mark.parametrize(
    ("message", "priority"),
    [
        ("[ERROR] no mail server", ERROR),
        ("2026-01-15 12:00:00 UTC [7] FATAL:  no such role", ERROR),
        ('{"level":"error","msg":"x"}', ERROR),
        ('{"level":40,"msg":"x"}', WARNING),
        ("time=1 level=warn msg=x", WARNING),
        ("INFO retrying after an ERROR", INFO),
        ("0 errors found", INFO),
        ("\x1b[1;31mERROR\x1b[0m no mail server", ERROR),
        ("12:00:00 [\x1b[31m\x1b[1merror    \x1b[0m] no mail server", ERROR),
        ("\x1b[31mValueError\x1b[0m: no number", ERROR),
        ("error: no mail server", ERROR),
        ("fatal: not a git repository", ERROR),
        ("psql: error: connection refused", ERROR),
        ("2026/01/15 12:00:00 error: no mail server", ERROR),
        ("fail: Microsoft.AspNetCore.Server.Kestrel[13]", ERROR),
        ("[12:00:00 ERR] no mail server", ERROR),
        ("12:00PM FTL no database", ERROR),
        ("npm ERR! code ENOENT", ERROR),
        ("2026-01-15T12:00:00Z\terror\tmain.go:7\tno mail server", ERROR),
        ("[12:00:00 WRN] slow query", WARNING),
        ("warning: slow query", WARNING),
        ("[12:00:00 INF] retrying after an ERROR", INFO),
        ("finished with last error: none", INFO),
        ("errors: 0", INFO),
        ("GET /ERR/7", INFO),
    ],
)
def test_the_level_is_read_from_the_text(message, priority):
    assert grouped(printed(message))[0].priority == priority


def test_a_request_is_one_line_of_text_and_three_of_json(capsys):
    entries = grouped(request_lines())
    writer("text", ["web1"], IN_LAB)(entries, None)
    assert capsys.readouterr().out.partition(" web1 ")[2] == f"request: {READABLE}\n"
    writer("json", ["web1"], IN_LAB)(entries, None)
    messages = [json.loads(row)["message"] for row in capsys.readouterr().out.splitlines()]
    assert messages == [line.message for line in request_lines()]


def test_a_visitors_path_forges_no_line(capsys):
    writer("text", ["web1"], IN_LAB)(grouped(request_lines(path="/a\n200 GET /b")), None)
    assert capsys.readouterr().out.count("\n") == 1


@pytest.mark.parametrize(
    ("message", "shown"),
    [
        ("no majority of etcd answers: colonnade recover", "no majority of etcd answers: colonnade recover -e lab"),
        ("no room: 2 GB; colonnade restore --end-beside", "no room: 2 GB; colonnade restore -e lab --end-beside"),
        ("try: colonnade status -e standby", "try: colonnade status -e standby"),
        ("Started colonnade exec", "Started colonnade exec"),
    ],
)
def test_a_command_that_a_server_suggests_means_its_site_and_json_quotes_it(capsys, message, shown):
    entries = grouped(printed(message))
    writer("text", ["web1"], IN_LAB)(entries, None)
    assert capsys.readouterr().out.endswith(f": {shown}\n")
    writer("json", ["web1"], IN_LAB)(entries, None)
    assert json.loads(capsys.readouterr().out)["message"] == message


def test_requests_that_share_an_id_or_have_none_stay_apart():
    assert len(grouped([*request_lines(), request_lines(app="api", path="/price")[1]])) == 2
    assert len(grouped([request_lines(id="-")[2]] * 2)) == 2


def test_an_app_cannot_log_a_request():
    assert grouped(printed(json.dumps(WEB)))[0].request is None


def test_a_stream_waits_for_the_other_hops_and_repeats_no_request():
    grouping, (proxy, web, balancer) = Grouping(), request_lines()
    grouping.add(proxy, 0)
    assert grouping.take(HOLD / 2) == []
    grouping.add(web, HOLD / 2)
    assert [(entry.lines, entry.is_repeat) for entry in grouping.take(2 * HOLD)] == [([proxy, web], False)]
    grouping.add(balancer, 60)
    assert [entry.is_repeat for entry in grouping.take(61)] == [True]


def test_past_entries_leave_whole_once_the_logs_are_read_beyond_them_and_a_flood_is_not_held():
    grouping = Grouping()
    for line in (*printed("first", 1), *printed(python_error())):
        grouping.add(line)
    assert [entry.text for entry in grouping.take_settled(10.1)] == ["first"]
    assert [entry.text for entry in grouping.take_settled(10.1 + SETTLED)] == [python_error()]
    for line in printed("flood\n" * (MOST_WAITING + 7), 20):
        grouping.add(line)
    assert len(grouping.take_settled(20.1)) == 7


def test_the_last_lines_cut_no_traceback():
    entries = grouped([*printed("first", 1), *printed(python_error()), *printed("last", 20)])
    assert [entry.text for entry in last_entries(entries, 2)] == [python_error(), "last"]
    assert last_entries(entries, 0) == []


@pytest.mark.parametrize(
    ("text", "level", "statuses", "expected"),
    [
        ("JSONDecodeError", None, [], [python_error()]),
        ("GET shop.test/boom 12 ms", None, [], [READABLE]),
        (None, "error", [], [python_error(), READABLE]),
        (None, None, ["5xx"], [READABLE]),
        (None, None, ["404,500"], [READABLE]),
        (None, None, ["502"], []),
        ("fine", "warning", [], []),
    ],
)
def test_filters(text, level, statuses, expected):
    wanted = parse_filter(text, level, statuses)
    entries = grouped([*printed(python_error(), 9), *request_lines(), *printed("fine", 11)])
    assert [entry.text for entry in entries if wanted.accepts(entry)] == expected
    if READABLE in expected:
        assert wanted.in_access_log in json.dumps(WEB, separators=(",", ":"))


@pytest.mark.parametrize(("level", "status"), [("loud", "500"), ("error", "5000"), ("error", "x")])
def test_a_wrong_filter_is_refused(level, status):
    with pytest.raises(UserError):
        parse_filter(None, level, [status])


def test_an_apps_logs_include_its_requests_and_no_others():
    design, web = designed("guestbook"), Selection(app="web")
    assert set(log_readers(design.layout.site, lambda: design, web, LogFilter())) == set(design.servers) - {"mon1"}
    assert set(log_readers(design.layout.site, lambda: design, Selection(Role.APP, "web"), LogFilter())) == {
        "app1",
        "app2",
    }
    others = [*request_lines(id="other", app="api"), Line(11, "lb1", "haproxy", 4, "Server web/web1 is DOWN")]
    assert [entry.text for entry in grouped([*request_lines(), *others]) if is_selected(entry, web)] == [READABLE]


def test_the_log_of_an_app_has_the_queries_that_a_database_server_has_ended(tmp_path) -> None:
    servers = {"all": {"a": "203.0.113.11"}}
    keys = {"path": ".", "wsgi": "shop:app"}
    apps = {"web": keys, "older": {**keys, "prefix": "/older", "limit_requests": False}}
    design = design_of(load(write_project({**SITE, "servers": servers, "apps": apps}, tmp_path)).site)

    def readers(app: str) -> list[str]:
        commands = [
            reader.command
            for reader in log_readers(design.layout.site, lambda: design, Selection(app=app), LogFilter())["a"]
        ]
        return [command for command in commands if "query" in command]

    (reader,) = readers("web")
    assert reader.endswith("--unit=colonnade-overdue-query-watch.service COLONNADE_APP=web")
    assert readers("older") == []


@pytest.mark.parametrize("wanted", [{"servers": ("db9",)}, {"app": "shop"}, {"role": Role.DB, "servers": ("lb1",)}])
def test_what_the_site_does_not_have(wanted):
    with pytest.raises(UserError) as caught:
        log_readers(designed("guestbook").layout.site, lambda: designed("guestbook"), Selection(**wanted), LogFilter())
    assert caught.value.exit_code is Exit.USAGE and caught.value.hint


def test_only_a_failed_request_has_a_worker_to_blame():
    records = [{**record, "at": "web1"} for record in (WEB, {**PROXY, "server": "app2-1.http", "status": 502})]
    assert [period[:2] for period in failed_attempts(records, [])] == [
        ("app1", "colonnade-web@2b"),
        ("app2", "colonnade-web@1"),
    ]
    assert not list(failed_attempts([{**WEB, "at": "web1", "status": 200}], ["app1"]))
    crashed = {**WEB, "at": "web1", "status": 503, "worker": "<NOSRV> 0 -1 -1"}
    assert [period[:2] for period in failed_attempts([crashed], ["app1"])] == [("app1", "colonnade-web@*")]


def test_the_traceback_of_a_request_is_told_from_its_neighbours():
    period, own = Period("app1", "colonnade-web@2b", 9.99, 10.0), printed(python_error(), 9.995)
    neighbours = [
        *printed(python_error(), 9.5),
        *printed(python_error("/boom/2"), 9.993),
        *printed(python_error(), 10.4),
    ]
    assert [entry.lines for entry in errors_during(period, grouped([*own, *neighbours]), "/boom")] == [own]
    late = printed(STACKS["Node"], 10.02)
    assert [entry.lines for entry in errors_during(period, grouped([*late, *printed("ERROR x", 12)]), "/boom")] == [
        late
    ]


def test_a_hit_of_the_page_cache_says_so():
    hit = Line(10.0, "lb1", "haproxy", INFO, json.dumps({**BALANCER, "server": "<CACHE>", "status": 200}))
    assert texts([hit]) == [f"200 GET /boom 12 ms app=web client=203.0.113.9 cache=hit id={ID}"]
