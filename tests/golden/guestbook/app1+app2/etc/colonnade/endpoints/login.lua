-- managed by colonnade: change colonnade.toml and apply, not this file
-- An app's login for a session of its own. PostgreSQL knows no passwords: this checks the app's, and the proxy then shows
-- a certificate. The role and the database are the login's whatever the client has asked for; all else passes as it is.

-- By the SHA-256 of `USER:PASSWORD`. Passwords are random, so that a fast hash is enough.
local LOGINS = {
    ["e24ff65ade261a73c8d146ec8d6894998b47fa82832411e5c29bbd6612214493"] = { app = "web", name = "web" },
    ["741fe94c69c386f40763c2d66531a3252318dde05dd327502cf4dfb514747767"] = {
        app = "web",
        name = "web",
        role = "tunnel-read-only",
        is_reader = false,
    },
}

local CANCEL, WANTS_TLS, WANTS_GSS = 80877102, 80877103, 80877104
-- PostgreSQL's own limit for a startup message.
local LONGEST = 10000
local TOO_MANY = "53300"

local function message(kind, body)
    return kind .. string.pack(">I4", #body + 4) .. body
end

local function fatal(code, text)
    return message("E", "SFATAL\0VFATAL\0C" .. code .. "\0M" .. text .. "\0\0")
end

-- HAProxy waits for the bytes. What it returns from a channel that has closed without them is not to be trusted.
local function bytes(channel, offset, count)
    local data = channel:data(offset, count)
    return channel:input() >= offset + count and data or nil
end

-- Waits for a whole message, whose length follows `skip` bytes. Returns its body and its size; nil if none comes.
local function peek(channel, offset, skip)
    local head = bytes(channel, offset, skip + 4)
    local length = head and string.unpack(">I4", head, skip + 1)
    if not length or length < 4 or length > LONGEST then
        return nil
    end
    local whole = bytes(channel, offset, skip + length)
    if whole then
        return whole:sub(skip + 5), #whole, head:sub(1, skip)
    end
end

local function take(channel, skip)
    local body, size = peek(channel, 0, skip)
    if body then
        channel:remove(0, size)
    end
    return body
end

-- Which server has the session is not known here, so all get the request. The client waits for the connection to close.
local function cancel(request)
    local waiting = 0
    for name, server in pairs(core.backends["primary"].servers) do
        local replica = core.backends["replicas"].servers[name]
        if server:get_stats()["status"]:find("^UP") or replica:get_stats()["status"]:find("^UP") then
            waiting = waiting + 1
            core.register_task(function()
                local socket = core.tcp()
                socket:settimeout(2)
                if socket:connect("unix@/run/colonnade-endpoints/cancel-" .. name) and socket:send(message("", request)) then
                    socket:receive(1)
                end
                socket:close()
                waiting = waiting - 1
            end)
        end
    end
    while waiting > 0 do
        core.msleep(1)
    end
end

-- The protocol's version and the parameters. A client may first ask for each kind of encryption.
local function read_startup(txn)
    for _ = 1, 3 do
        local body = take(txn.req, 0)
        local code = body and #body >= 4 and string.unpack(">I4", body)
        if code == WANTS_TLS or code == WANTS_GSS then
            txn.res:send("N")
        elseif code == CANCEL then
            return cancel(body)
        elseif code then
            local parameters = {}
            for name, value in body:sub(5):gmatch("([^\0]+)\0([^\0]*)\0") do
                table.insert(parameters, { name = name, value = value })
            end
            return body:sub(1, 4), parameters
        else
            return nil
        end
    end
end

local function refuse(txn, code, text)
    txn.res:send(fatal(code, text))
    txn:done()
end

-- Sets txn.login, and txn.reads for the replicas. Without them the connection is rejected.
core.register_action("login", { "tcp-req" }, function(txn)
    local version, parameters = read_startup(txn)
    if not version then
        return
    end
    local asked, others = {}, ""
    for _, parameter in ipairs(parameters) do
        if parameter.name == "user" or parameter.name == "database" then
            asked[parameter.name] = parameter.value
        else
            others = others .. parameter.name .. "\0" .. parameter.value .. "\0"
        end
    end
    txn.res:send(message("R", string.pack(">I4", 3)))
    local password = take(txn.req, 1)
    if not password then
        return
    end
    -- `colonnade exec` asks for the app's reserve role while the app has no connection left.
    local user, suffixes = (asked.user or ""):gsub("%-reserve$", "")
    local login = LOGINS[txn.sc:hex(txn.c:sha2(user .. ":" .. password:match("^[^\0]*"), 256)):lower()]
    local is_port_of_readers = txn.f:fe_name() == "readers"
    if not login or (login.is_reader or false) ~= is_port_of_readers then
        return refuse(txn, "28P01", 'password authentication failed for user "' .. user .. '"')
    end
    local database = asked.database or login.app
    if database ~= login.app and database ~= login.app .. "_replica" then
        return refuse(txn, "3D000", 'database "' .. database .. '" does not exist; this app has "' .. login.app .. '"')
    end
    local role = login.role or (suffixes == 1 and login.app .. "-reserve" or login.app)
    txn.req:prepend(message("", version .. "user\0" .. role .. "\0database\0" .. login.app .. "\0" .. others .. "\0"))
    txn:set_var("txn.app", login.app)
    txn:set_var("txn.login", login.name)
    if database ~= login.app then
        txn:set_var("txn.reads", true)
    end
end)

core.register_action("refuse_without_replica", { "tcp-req" }, function(txn)
    refuse(txn, "57P03", "no replica is up to date, and readers do not use the primary: try again later")
end)

-- PostgreSQL checks a role's limit just after it has accepted the login.
core.register_action("name_limit", { "tcp-res" }, function(txn)
    local _, accepted, first_kind = peek(txn.res, 0, 1)
    if first_kind ~= "R" then
        return
    end
    local body, size, kind = peek(txn.res, accepted, 1)
    if kind == "E" and body:find("\0C" .. TOO_MANY .. "\0", 1, true) and body:find("for role", 1, true) then
        local app = txn:get_var("txn.app")
        local text = 'too many connections for role "%s": see what holds them with colonnade top, '
            .. "or raise connections in [apps.%s.database]"
        txn.res:set(fatal(TOO_MANY, text:format(app, app)), accepted, size)
    end
end)
