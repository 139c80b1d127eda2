-- managed by colonnade: change colonnade.toml and apply, not this file
-- Decides which paths are the same page, without knowing the app's routes. It uses nothing of HAProxy.
--
-- A path is a list of segments, the first of which is the method. A segment is a name, such as a user's, if the requests
-- in flight have many values there: /users/ann/pay, /users/bob/pay and /users/eve/pay are the page /users/*/pay.
-- No segment is empty.
local ANY = ""
local LEAST_NAMES = 3
local MOST_SEGMENTS = 8

function split_path(method, path)
    local segments = { method }
    for segment in path:gmatch("[^/]+") do
        table.insert(segments, segment:find("^%d+$") and "0" or segment)
        if #segments == MOST_SEGMENTS then
            break
        end
    end
    return segments
end

local function common_pattern(segments, other)
    local pattern = {}
    for position, segment in ipairs(segments) do
        pattern[position] = segment == other[position] and segment or ANY
    end
    return pattern
end

local function matches(pattern, segments)
    for position, segment in ipairs(pattern) do
        if segment ~= ANY and segment ~= segments[position] then
            return false
        end
    end
    return #pattern == #segments
end

-- Returns the paths that have a name at this position. A value that most requests have is no name, but a page of its own.
local function with_names_at(position, paths)
    local counts, total = {}, 0
    for _, path in ipairs(paths) do
        local value = path.segments[position]
        counts[value] = (counts[value] or 0) + path.running + path.unanswered
        total = total + path.running + path.unanswered
    end
    local named, names = {}, 0
    for _, count in pairs(counts) do
        names = names + (2 * count <= total and 1 or 0)
    end
    for _, path in ipairs(paths) do
        if names >= LEAST_NAMES and 2 * counts[path.segments[position]] <= total then
            table.insert(named, path)
        end
    end
    return named
end

local function page_for(name, pattern, paths)
    local page = { name = name, paths = {}, running = 0, unanswered = 0 }
    for _, path in pairs(paths) do
        if matches(pattern, path.segments) then
            table.insert(page.paths, path)
        end
    end
    for position, segment in ipairs(pattern) do
        if segment == ANY then
            page.paths = with_names_at(position, page.paths)
        end
    end
    for _, path in ipairs(page.paths) do
        page.running = page.running + path.running
        page.unanswered = page.unanswered + path.unanswered
    end
    return page
end

-- Returns the page with the most requests that these segments belong to. Each of `paths` has its segments and its counts.
function find_page(segments, paths)
    local largest, tried = page_for(table.concat(segments, "/"), segments, {}), {}
    for _, path in pairs(paths) do
        local pattern = #path.segments == #segments and common_pattern(segments, path.segments)
        local name = pattern and table.concat(pattern, "/")
        if name and not tried[name] then
            tried[name] = true
            local page = page_for(name, pattern, paths)
            if page.running + page.unanswered > largest.running + largest.unanswered then
                largest = page
            end
        end
    end
    return largest
end
