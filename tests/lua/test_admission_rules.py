"""The rules of admission alone, with a simulated clock and workers. HAProxy only lends its Lua."""

import pytest

from colonnade.components.local_proxy.scripts import ADMISSION_RULES_LUA
from colonnade.components.shared.rendering import render
from tests.lua.proxy import printed_by_lua

pytestmark = pytest.mark.lab

SIMULATION = """
math.randomseed(1)
local STEP, time, running, results = 0.01, 0, {}, {}
local function result(page)
    results[page] = results[page] or { answered = 0, refused = 0, longest = 0, quick = 0 }
    return results[page]
end
local function finish(request, outcome)
    local counts = result(request.page)
    counts[outcome], counts.longest = counts[outcome] + 1, math.max(counts.longest, time - request.sent)
    if outcome == "answered" and time - request.sent < 0.5 then counts.quick = counts.quick + 1 end
end
local function wake(request)
    if request.state == "admitted" then table.insert(running, request) end
    if request.state == "refused" then finish(request, "refused") end
end
local queue = Queue.new(Slots.new(20), 60, wake)
local function send(page)
    local segments = split_path("GET", (page:gsub("NAME", function() return "n" .. math.random(1000) end)))
    local request = { page = page, segments = segments, key = table.concat(segments, "/"), sent = time }
    queue:arrive(request, time)
    wake(request)
    return request.state
end
-- The workers answer 100 requests a second, except those of the pages that match `stalled`.
local function serve(seconds, rates, stalled)
    for _ = 1, seconds / STEP do
        time = time + STEP
        for _, rate in ipairs(rates) do
            for _ = 1, 10 do
                if math.random() < rate[2] * STEP / 10 then send(rate[1]) end
            end
        end
        for position, request in ipairs(running) do
            if not (stalled and request.page:find(stalled)) then
                finish(table.remove(running, position), "answered")
                queue.slots:count_answer(request)
                queue:leave(request, time)
                break
            end
        end
        if queue.length > 0 then queue:expire(time) end
    end
end
local function report(page) print(result(page).answered, result(page).refused, result(page).longest) end
local function admitted(page)
    local count = 0
    while send(page) == "admitted" do count = count + 1 end
    print(count)
end
"""


@pytest.fixture
def simulate(root, tmp_path):
    rules = "".join(render("local_proxy", path) for path in ADMISSION_RULES_LUA)
    return lambda script: [float(word) for word in printed_by_lua(root, tmp_path, rules + SIMULATION + script)]


@pytest.mark.parametrize("page", ["/", "/products/NAME"])
def test_an_overload_is_answered_at_the_full_rate_and_leaves_nothing_behind(simulate, page):
    overload = f"serve(5, {{{{'{page}', 300}}}}) results = {{}} serve(20, {{{{'{page}', 300}}}}) report('{page}') "
    afterwards = "serve(5, {{'/', 50}}) results = {} serve(10, {{'/', 50}}) report('/')"
    answered, refused, longest, _, refused_later, longest_later = simulate(overload + afterwards)
    assert (answered, refused_later) == (2000, 0)
    assert refused > 3500 and longest < 1.5 and longest_later < 0.2


def test_the_answers_of_an_overload_have_hardly_waited(simulate):
    (quick,) = simulate("serve(5, {{'/', 300}}) results = {} serve(20, {{'/', 300}}) print(result('/').quick)")
    assert quick == 2000


@pytest.mark.parametrize("are_answered", ["true", "false"])
def test_a_queue_that_shrinks_only_because_visitors_leave_is_an_overload(simulate, are_answered):
    script = f"""
    for _ = 1, 600 do send('/') end
    serve(2.5, {{{{'/', 150}}}})
    for _ = 1, 200 do
        local request = table.remove(running)
        request.is_between_passes, request.is_answered = not {are_answered}, {are_answered}
        queue:leave(request, time)
    end
    serve(2, {{{{'/', 150}}}}) report('/')
    """
    assert bool(simulate(script)[1]) == (are_answered == "false")


@pytest.mark.parametrize("seconds", [1, 3, 5, 12, 26])
@pytest.mark.parametrize("stalled", [".", "write"])
def test_no_request_is_refused_for_a_failover(simulate, seconds, stalled):
    rates = "local rates = {{'/', 50}, {'/write', 20}} "
    failover = f"serve(5, rates) serve({seconds}, rates, '{stalled}') serve(90, rates) "
    assert simulate(rates + failover * 2 + "report('/') report('/write')")[1::3] == [0, 0]


@pytest.mark.parametrize("busy", [60, 60.5, 61, 61.5])
def test_a_site_that_always_has_a_short_queue_waits_through_a_failover_too(simulate, busy):
    steady = f"for _ = 1, 70 do send('/') end for _ = 1, {busy} / STEP do send('/') serve(STEP, {{}}) end "
    assert simulate(steady + "serve(5, {{'/', 90}}, '.') serve(30, {{'/', 50}}) report('/')")[1] == 0


def test_a_burst_is_not_refused(simulate):
    assert simulate("serve(1, {{'/', 900}}) serve(20, {{'/', 10}}) report('/')")[1] == 0


@pytest.mark.parametrize("page", ["/pay", "/api/pay", "/users/NAME/pay", "/NAME/NAME/pay"])
def test_a_page_that_hangs_is_soon_refused_quickly_and_delays_no_other_page(simulate, page):
    others = ("/", "/about", "/api/a", "/api/b", "/api/c", "/users/NAME/profile")
    rates = "local rates = {" + "".join(f"{{'{path}', 10}}," for path in (page, *others)) + "} "
    reports = "".join(f"report('{path}') " for path in others)
    script = f"serve(40, rates, 'pay') {reports} results = {{}} serve(10, rates, 'pay') report('{page}')"
    *of_others, _, refused, longest = simulate(rates + script)
    assert set(of_others[1::3]) == {0} and max(of_others[2::3]) < 0.5
    assert refused > 50 and longest < 1.1


def test_a_crawler_leaves_the_other_pages_their_turns(simulate):
    _, refused, longest = simulate("serve(30, {{'/search', 500}, {'/', 20}}) report('/')")
    assert refused == 0 and longest < 0.5


def test_each_further_page_that_hangs_gets_half_of_the_rest(simulate):
    assert simulate("admitted('/pay') admitted('/search') admitted('/about') admitted('/')") == [10, 5, 3, 1]


def test_an_api_with_a_single_path_gets_all_slots_but_one(simulate):
    assert simulate("serve(5, {{'/graphql', 50}}) serve(1, {}) admitted('/graphql') admitted('/')") == [19, 1]
