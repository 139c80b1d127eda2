-- managed by colonnade: change colonnade.toml and apply, not this file
-- Decides whether a request gets one of its app's slots. It uses nothing of HAProxy: see docs/design/overload.md.

-- After so many answers in a row for one path, the app counts as an API with a single path.
local SINGLE_PATH_ANSWERS = 100
-- Of a request without an answer, whose page may never be requested again.
local FORGET_SECONDS = 600

Slots = {}
Slots.__index = Slots

function Slots.new(count)
    return setmetatable({ count = count, free = count, holders = {}, paths = {}, unanswered = {}, streak = 0 }, Slots)
end

function Slots:page_of(request)
    return find_page(request.segments, self.paths)
end

-- A page gets a slot while it has fewer than are free. So one page gets half of the slots, and a second page a quarter.
function Slots:has_room_for(request)
    if self.free == 0 then
        return false
    end
    if 2 * (self.free - #self.unanswered) > self.count then
        return true
    end
    local page = self:page_of(request)
    if page.running == 0 then
        return true
    end
    local free = self.free - page.unanswered
    if request.key == self.streak_key and self.streak >= SINGLE_PATH_ANSWERS then
        return free > 1
    end
    return page.running + page.unanswered < free
end

function Slots:add_to_path(request, running, unanswered)
    local path = self.paths[request.key] or { segments = request.segments, running = 0, unanswered = 0 }
    path.running, path.unanswered = path.running + running, path.unanswered + unanswered
    self.paths[request.key] = path.running + path.unanswered > 0 and path or nil
end

function Slots:take(request, now)
    self.free, self.holders[request] = self.free - 1, now
    self:add_to_path(request, 1, 0)
end

-- A request that ends without an answer may still occupy its worker. It counts for its page until that page answers.
function Slots:release(request, now)
    if not self.holders[request] then
        return
    end
    self.free, self.holders[request] = self.free + 1, nil
    local may_still_run = not (request.is_answered or request.is_between_passes)
    self:add_to_path(request, -1, may_still_run and 1 or 0)
    if may_still_run then
        request.released = now
        table.insert(self.unanswered, request)
    end
    local oldest = self.unanswered[1]
    if oldest and (#self.unanswered > self.count or now - oldest.released > FORGET_SECONDS) then
        self:add_to_path(table.remove(self.unanswered, 1), 0, -1)
    end
end

function Slots:forget_unanswered(page)
    local is_of_page = {}
    for _, path in ipairs(page.paths) do
        is_of_page[path] = true
    end
    for position = #self.unanswered, 1, -1 do
        if is_of_page[self.paths[self.unanswered[position].key]] then
            self:add_to_path(table.remove(self.unanswered, position), 0, -1)
        end
    end
end

function Slots:count_answer(request)
    request.is_answered = true
    if #self.unanswered > 0 then
        self:forget_unanswered(self:page_of(request))
    end
    if not request.is_health_check then
        self.streak = request.key == self.streak_key and self.streak + 1 or 1
        self.streak_key = request.key
    end
end

-- Gives up on the requests that have no answer yet. So each page that hangs gets one more request, and heals if it answers.
function Slots:release_unanswered(now)
    for request in pairs(self.holders) do
        if not request.is_answered then
            self:release(request, now)
        end
    end
end

-- Returns how many requests have held their slots since the first time, or have ended without an answer since the second.
function Slots:count_stalled(held_since, ended_since)
    local count = 0
    for _, request in ipairs(self.unanswered) do
        count = count + (request.released >= ended_since and 1 or 0)
    end
    for _, since in pairs(self.holders) do
        count = count + (since <= held_since and 1 or 0)
    end
    return count
end
