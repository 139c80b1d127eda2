-- managed by colonnade: change colonnade.toml and apply, not this file
-- Gives the primary's server fewer of an app's requests while it is the slowest: share-rule.lua decides how many.
-- It runs only for requests and for changes of health, and sets no weight and no state of a server.
local primary
local apps = {}

local function is_down(line)
    return line:get_stats()["status"]:find("^DOWN") ~= nil
end

-- While no server or several pass the check, the last primary stands: an overloaded primary may miss a check.
local function find_primary()
    local names = {}
    for name, line in pairs(core.backends["primary"].servers) do
        if not is_down(line) then
            table.insert(names, name)
        end
    end
    primary = #names == 1 and names[1] or primary
end

local function watch_app(backend)
    local app = { workers = {}, servers = {}, share = full_share(nil, 0) }
    for name, line in pairs(backend.servers) do
        if line:get_weight() > 0 and not line:is_backup() then
            local server = name:match("^(.*)%-%d")
            local worker = { name = name, server = server, line = line, weight = line:get_weight(), is_up = true }
            line:event_sub({ "SERVER_UP", "SERVER_DOWN" }, function(event)
                worker.is_up = event == "SERVER_UP"
            end)
            table.insert(app.workers, worker)
            app.servers[name] = server
        end
    end
    return app
end

core.register_init(function()
    for _, line in pairs(core.backends["primary"].servers) do
        line:event_sub({ "SERVER_UP", "SERVER_DOWN" }, find_primary)
    end
    find_primary()
    for name, backend in pairs(core.backends) do
        if name:find("^app%-") and core.frontends[name] then
            apps[name:sub(#"app-" + 1)] = watch_app(backend)
        end
    end
end)

local function report(name, share)
    local text = "app %s: %s, the primary's server, gets %d %% of its share of the requests"
    core.log(core.notice, text:format(name, share.primary, share.percent))
end

-- Takes "WORKER MILLISECONDS", and returns the share in percent. A converter costs less than an action, and is never paused.
core.register_converters("count_answer", function(answer, name)
    local app, time = apps[name], core.now().sec
    local worker, milliseconds = answer:match("^(%S+) (%d+)$")
    local percent = app.share.percent
    if app.share.primary ~= primary then
        app.share = full_share(primary, time)
    end
    if primary and app.servers[worker] then
        count_answer(app.share, app.servers[worker], tonumber(milliseconds), time)
    end
    if app.share.percent ~= percent then
        report(name, app.share)
    end
    return app.share.percent
end)

-- `use-server` would also take a worker that is drained.
local function requests_of(worker)
    return worker.is_up and not worker.line:is_draining() and worker.line:get_cur_sess() or nil
end

-- Without a worker's name, `leastconn` chooses.
core.register_converters("choose_worker", function(name)
    local app = apps[name]
    local position = least_busy(app.workers, app.share.primary, requests_of)
    if not position then
        return ""
    end
    -- To the end of the list, so that equal workers take turns.
    local worker = table.remove(app.workers, position)
    table.insert(app.workers, worker)
    return worker.name
end)
