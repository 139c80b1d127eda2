-- managed by colonnade: change colonnade.toml and apply, not this file
-- While a backend has no server that takes connections, a new one waits here instead of failing: a promotion takes
-- seconds, and PgBouncer answers every client with an error once a login to the server has failed.
-- 50 ms: short against any promotion, long enough that a hundred waiting connections cost nothing.
local PAUSE = 50
-- A server that is well answers in a few milliseconds: within the first tenth of a second it is looked for that often.
local GLANCE, SOON = 2, 0.1
-- After a refusal a server is left alone for so many milliseconds.
local REST = 25
-- Seconds for a server that is said to be well to accept: a lost one says nothing at all.
local PATIENCE = 1

-- PostgreSQL's startup message, version 3.0, without TLS: a server that takes logins asks for a password, one that starts
-- or stops says so (57P03). PgBouncer would pass the latter on to every client that waits.
local STARTUP = string.pack(">I4", 196608) .. "user\0endpoint-check\0database\0postgres\0\0"

-- A health check is up to half a second old; the server itself is asked before the client's connection is risked.
local function connected(server, seconds)
    local host, port = server:get_addr():match("^(.*):(%d+)$")
    local socket = core.tcp()
    socket:settimeout(seconds or PATIENCE)
    if socket:connect(host, tonumber(port)) then
        return socket
    end
    socket:close()
end

local function accepts(server)
    local socket = connected(server)
    if socket then
        socket:close()
    end
    return socket ~= nil
end

-- Returns the kind of PostgreSQL's first message, or nil if PostgreSQL takes no logins.
local function try_login(socket)
    socket:send(string.pack(">I4", #STARTUP + 4) .. STARTUP)
    local head = socket:receive(5)
    local body = head and socket:receive(string.unpack(">I4", head, 2) - 4)
    socket:close()
    return body and not body:find("57P0", 1, true) and head:sub(1, 1) or nil
end

-- own-replica.lua calls it too.
function takes_logins(server, seconds)
    local socket = connected(server, seconds)
    return socket ~= nil and try_login(socket) ~= nil
end

-- `apply` changes pg_hba.conf after the proxy, and until then connections take TCP and TLS. The lines for the apps
-- come together with the line that makes PostgreSQL ask this login for a password.
local has_socket = false

local function takes_logins_on_socket()
    local socket = core.tcp()
    socket:settimeout(PATIENCE)
    local answer = socket:connect("unix@/var/run/postgresql/.s.PGSQL.5432") and try_login(socket)
    socket:close()
    if answer then
        has_socket = answer == "R"
    end
    return answer ~= nil
end

core.register_fetches("has_socket", function()
    return has_socket and "yes" or "no"
end)

-- Each server is asked by a task of its own, once at a time. HAProxy tries a refused connection again three times, a second
-- apart: a query must not wait for a dead primary while another one is there already.
local asking, answered = {}, {}

-- The other scripts call it too.
function now()
    local time = core.now()
    return time.sec + time.usec / 1000000
end

-- On a site of one server the last health check is seconds old. PostgreSQL may have crashed since then: it takes logins
-- before Patroni has promoted it again, and refuses writes. Patroni's answer counts for as long as a check on other sites.
local ROLE_SECONDS = 0.5
local role_asked = 0

local function has_primary_role()
    if not core.backends["patroni"] or now() - role_asked < ROLE_SECONDS then
        return true
    end
    local since, socket = now(), core.tcp()
    socket:settimeout(PATIENCE)
    local is_sent = socket:connect("unix@/run/colonnade-endpoints/patroni") and socket:send("GET /primary HTTP/1.0\r\n\r\n")
    local answer = is_sent and socket:receive("*a") or ""
    socket:close()
    role_asked = answer:find('^HTTP/%S+ 200 .*"role": "primary"') and since or 0
    return role_asked > 0
end

local function takes_writes(server)
    local is_own = core.backends["pools"].servers[server:get_name() .. ".socket"]
    local probe = is_own and takes_logins_on_socket or takes_logins
    return probe(server) and has_primary_role()
end

local function ask(server, well)
    local address = server:get_addr()
    if asking[address] then
        return
    end
    asking[address] = true
    core.register_task(function()
        local fine, answer = pcall(well, server)
        if fine and answer then
            answered[address] = now()
        else
            -- PostgreSQL starts a process for each question, also while it shuts down.
            core.msleep(REST)
        end
        asking[address] = nil
    end)
end

local function ready(backend, well, since)
    for _, server in pairs(core.backends[backend].servers) do
        if server:get_stats()["status"]:find("^UP") then
            if (answered[server:get_addr()] or 0) >= since then
                return true
            end
            ask(server, well)
        end
    end
    return false
end

-- Up to so many seconds; then the connection fails as without this script. The rule names the backend.
local function wait_for(well, limit)
    return function(_, backend)
        local since = now()
        while now() - since < limit and not ready(backend, well, since) do
            core.msleep(now() - since < SOON and GLANCE or PAUSE)
        end
    end
end

-- A second less than the frontends' inspect-delay: after that HAProxy lets no script wait, and logs an alert for each.
core.register_action("wait_for_primary", { "tcp-req" }, wait_for(takes_writes, 54), 1)
core.register_action("wait_for_cache", { "tcp-req" }, wait_for(accepts, 14), 1)

-- Whether the primary can be reached, by its last health check. One that answers is reached, whatever its role.
local last_primary
local function is_silent()
    -- get_stats builds a table of all counters, so the likely server comes first.
    if last_primary and last_primary:get_stats()["status"] == "UP" then
        return false
    end
    local silent = false
    for _, server in pairs(core.backends["primary"].servers) do
        local stats = server:get_stats()
        if stats["status"] == "UP" then
            last_primary = server
            return false
        end
        -- A server that is not checked at the moment has no result.
        silent = silent or (stats["check_status"] or ""):find("TOUT") ~= nil
    end
    return silent
end

-- Together shorter than the health check of a worker.
local ANSWER, ROUND = 0.3, 0.4

-- A server that misses the primary itself vouches for nothing. Otherwise all would leave the rotation together when Patroni
-- hangs and PostgreSQL still answers.
core.register_action("reach_primary", { "http-req" }, function(txn)
    local since = now()
    while not is_silent() and now() - since < ANSWER do
        if ready("primary", takes_writes, since) then
            txn:set_var("txn.is_ready", true)
            return
        end
        core.msleep(GLANCE)
    end
end)

core.register_action("find_primary_elsewhere", { "http-req" }, function(txn)
    if not is_silent() then
        return txn:set_var("txn.is_ready", true)
    end
    local since, found = now(), false
    for _, server in pairs(core.backends["app-servers"].servers) do
        core.register_task(function()
            local socket = connected(server)
            if socket then
                socket:send("GET /primary HTTP/1.0\r\n\r\n")
                found = found or (socket:receive("*l") or ""):find(" 200 ", 1, true) ~= nil
                socket:close()
            end
        end)
    end
    while is_silent() and not found and now() - since < ROUND do
        core.msleep(GLANCE)
    end
    txn:set_var("txn.is_ready", not found)
end)

-- The primary announces its shutdown: see end-transactions. The request is not authenticated, so this first checks that
-- the primary refuses logins.
core.register_action("leave_primary", { "http-req" }, function()
    for _, server in pairs(core.backends["primary"].servers) do
        if server:get_stats()["status"]:find("^UP") and not takes_logins(server) then
            return reconnect_pgbouncer("all")
        end
    end
end)
