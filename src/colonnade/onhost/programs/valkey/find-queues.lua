-- For Valkey: one step of SCAN from the cursor ARGV[1]. Returns the next cursor, and the task queues among the keys.
local LISTS = {
    "^rq:queue:", "^huey%.redis%.", "^dramatiq:", "^django_q:.*:q$", "^resque:queue:", "^bull:.*:wait$",
    "^asynq:.*:pending$", "^taskiq$",
}
local SORTED_SETS = { "^huey%.redis%.", "^arq:queue$" }
-- Tasks that are delayed or being worked on, and Celery's own messages.
local OTHERS = { ":intermediate$", "%.DQ$", "%.pidbox", "celeryev%." }
-- Celery, Sidekiq and Laravel have names that any list could have. So a task must show the library.
local BY_TASK = { [""] = '"delivery_tag"', ["queue:"] = '"jid"', ["queues:"] = '"displayName"' }
local LONGEST_NAME = 200

local function matches(name, patterns)
    for _, pattern in ipairs(patterns) do
        if name:find(pattern) then
            return true
        end
    end
    return false
end

local function has_task(name)
    local task = server.call("LINDEX", name, 0) or ""
    for part, word in pairs(BY_TASK) do
        if name:find(part, 1, true) and task:find(word, 1, true) then
            return true
        end
    end
    return false
end

local function is_queue(name, kind)
    if kind == "list" then
        return not matches(name, OTHERS) and (matches(name, LISTS) or has_task(name))
    end
    return matches(name, SORTED_SETS)
end

-- Both steps cover the same keys. SCAN's own filter counts no hit of the cache, as TYPE would.
local answer = {}
for _, kind in ipairs({ "zset", "list" }) do
    local step = server.call("SCAN", ARGV[1], "COUNT", 500, "TYPE", kind)
    answer[1] = step[1]
    for _, name in ipairs(step[2]) do
        if #name <= LONGEST_NAME and is_queue(name, kind) then
            table.insert(answer, name)
        end
    end
end
return answer
