-- managed by colonnade: change colonnade.toml and apply, not this file
-- Finds out whether more requests at once only make an app slower, and then limits them. It uses nothing of HAProxy.
--
-- `limit` counts the young requests of all pages. An older request waits for something else than its turn.
--   "open"     The limit doubles as long as requests need it. If answers become slow, a trial begins.
--   "trial"    The app gets very few requests, which shows how long each page takes without an overload.
--   "limited"  The limit grows until answers take longer than in the trial, and then keeps them at SLOW times that.
-- `is_saturated` says that `too_many` requests have slowed the answers. Only then may the limit make the queue refuse.

-- A request is young for so many seconds, and for so many times its page's usual time.
local YOUNG_SECONDS, YOUNG_SLOWDOWN = 4, 16
-- Slowdowns: the time of answers, divided by their usual time.
local UNCHANGED, AS_USUAL, SLOW = 1.25, 1.5, 1.75
-- A round of measuring lasts for so many seconds and answers.
local ROUND_SECONDS, ROUND_ANSWERS = 0.5, 4
-- A page that has not answered after so many seconds most likely waits.
local FIRST_ANSWER_SECONDS = 1.5
-- Seconds. The other web servers need the longer time to notice the same overload, and to begin their trials.
local SHORTEST_TRIAL, LONGEST_TRIAL = 1.5, 5
-- A crowd sends so many times more requests than the app has lately answered at best.
local CROWD = 1.5
-- Seconds.
local RATE_HALF_LIFE = 20
-- Trials are repeated by the clock, so on all web servers at once.
local TRIAL_INTERVAL = 30
-- The limit ends when no request has waited for so many seconds.
local CALM_SECONDS = 5

Overload = {}
Overload.__index = Overload

-- `least` requests keep each worker busy.
function Overload.new(least)
    local overload = { least = least, young = List.new(), slowdown = 1, needed = 0, old_answer = 0, best_rate = 0 }
    setmetatable(overload, Overload)
    overload:open(0)
    return overload
end

function Overload:open(now)
    self.state = "open"
    self.is_saturated = false
    self.round = Round.new(now)
    self:widen(now)
end

function Overload:twice_the_requests()
    return 2 * math.max(self.least, self.young.length)
end

function Overload:widen(now)
    self.limit = self:twice_the_requests()
    self.widened = now
    self.is_proven = false
end

function Overload:begin_trial(now)
    self.state = "trial"
    -- So many requests would probably have taken their usual time.
    self.fitting = math.min(self.limit, self.young.length) / math.max(1, self.slowdown)
    self.limit = self.least
    self.tried = now
    self.changed = now
    self.round = Round.new(now)
end

function Overload:count_arrival()
    self.round.arrivals = self.round.arrivals + 1
end

function Overload:take(request, now)
    if self.state == "open" and self.young.length == 0 then
        self:widen(now)
    end
    -- `request.slowdown` marks a request whose answer shows its page's usual time, if divided by that factor.
    -- The first answers would be the quickest of many, so a page learns its time from its first requests.
    local page = request.page
    page.requests = page.requests + 1
    if self.state == "open" and self.young.length < 2 * self.least then
        request.slowdown = 1
    elseif page.requests <= ROUND_ANSWERS then
        request.slowdown = math.max(1, self.slowdown)
    end
    request.is_young = not page.only_waits
    if request.is_young then
        self.young:append(request)
    end
end

function Overload:release(request)
    if request.is_young then
        request.is_young = false
        self.young:remove(request)
    end
end

local function is_old(request, now)
    local seconds = now - request.began
    return seconds > YOUNG_SECONDS or request.page.times:slowdown_of(seconds) > YOUNG_SLOWDOWN
end

function Overload:count_answer(request, now)
    local page = request.page
    local seconds = now - request.began
    if is_old(request, now) then
        if self.state == "open" and not page.times.usual then
            page.only_waits = true
        end
        self.old_answer = now
        return
    end
    page.only_waits = false
    page.times:learn_variance(seconds)
    if request.slowdown or page.times.samples == 0 then
        page.times:learn_usual(seconds, request.slowdown or math.max(1, self.slowdown))
    end
    if self.state == "open" or request.began >= self.changed then
        self.round:add(page.times, seconds)
    end
    -- A light page stays quick beside a heavy page, so only a page that needs the room can vouch for the limit.
    local needs_room = page.queue.length > 0 or 2 * page.running >= self.young.length
    local is_quick = self.slowdown <= AS_USUAL and page.times:slowdown_of(seconds) <= UNCHANGED
    if needs_room and is_quick and request.began >= self.widened then
        self.is_proven = true
    end
end

-- Faster growth would bury the workers before the first slow answers can tell.
function Overload:seconds_to_widen()
    if self.is_proven then
        return ROUND_SECONDS
    elseif self.young.first and not self.young.first.page.times.usual then
        return FIRST_ANSWER_SECONDS
    end
    return YOUNG_SECONDS
end

-- While answers are still slow, another web server may be the cause. If they stay slow, the pages have new usual times.
function Overload:end_trial_round(round, slowdown, chance, now)
    local is_as_usual = slowdown <= AS_USUAL
    if now - self.tried < (is_as_usual and SHORTEST_TRIAL or LONGEST_TRIAL) then
        return
    end
    -- A trial has few answers. In an overload they replace the usual times only if they contradict those.
    if self.is_saturated and is_as_usual and slowdown * chance >= 1 then
        round:add_to_usual()
    else
        round:make_usual()
    end
    self.state = "limited"
    self.limit = math.max(2 * self.least, self.is_saturated and self.fitting or 0)
    self.changed = now
    self.slowdown = 1
end

-- The square root damps the steps. The half request lets the web servers end with equal limits.
function Overload:adjust(slowdown, chance)
    if slowdown > AS_USUAL and slowdown / chance > UNCHANGED then
        self.is_saturated = true
        self.too_many = self.young.length
    elseif slowdown <= UNCHANGED and self.young.length >= self.too_many then
        self.is_saturated = false
    end
    local factor = math.min(2, SLOW / slowdown)
    if self.is_saturated then
        factor = math.sqrt(factor)
    else
        factor = math.max(factor, UNCHANGED)
    end
    self.limit = math.max(self.least, factor * math.min(self.limit, self.young.length + 1) + 0.5)
end

function Overload:is_crowded(now)
    return self.round.arrivals > CROWD * self.best_rate * (now - self.round.began)
end

-- Slow answers beside a crowd are an overload. Without a crowd, a service for which the pages wait may have become slower.
function Overload:end_open_round(is_slow, has_queue, now)
    -- The quick answers come first, so a usual time is too short until all requests that teach it are answered.
    local is_learning = self.young.first and self.young.first.slowdown
    if is_slow and is_learning then
        return
    elseif is_slow and has_queue and self.young.length > 2 * self.least then
        self.needed = now
        self.too_many = self.young.length
        self.is_saturated = self.has_crowd
        self:begin_trial(now)
    elseif self.slowdown > AS_USUAL then
        -- More requests make it clear whether they are the cause.
        self.is_proven = true
    end
end

-- The first answers after a change are the quickest, so a round needs a good part of the requests in flight.
function Overload:is_round_complete(now)
    local answers = self.state == "trial" and ROUND_ANSWERS or math.max(ROUND_ANSWERS, self.young.length / 2)
    return self.round.answers >= answers and now - self.round.began >= ROUND_SECONDS
end

function Overload:end_round(has_queue, now)
    local round = self.round
    local slowdown, chance = round:slowdown()
    local is_slow = slowdown / chance > AS_USUAL
    self.slowdown = slowdown
    if self.state == "open" and slowdown > AS_USUAL and not is_slow and round.answers < 4 * ROUND_ANSWERS then
        return
    end
    local seconds = now - round.began
    self.best_rate = math.max(round.answers / seconds, self.best_rate * 0.5 ^ (seconds / RATE_HALF_LIFE))
    -- Once the other web servers hold their requests back, this server gets their answers too, and its crowd looks small.
    self.has_crowd = self:is_crowded(now) or (self.has_crowd and has_queue)
    self.round = Round.new(now)
    if self.state == "trial" then
        return self:end_trial_round(round, slowdown, chance, now)
    end
    -- The usual time came from a moment at which other web servers overloaded the workers.
    if slowdown * math.max(chance, AS_USUAL) < 1 then
        round:make_usual()
    end
    if self.state == "open" then
        self:end_open_round(is_slow, has_queue, now)
    elseif has_queue then
        self:adjust(slowdown, chance)
    end
end

-- Returns whether the app has only old answers, so that no round ends. A stall has no answers at all.
-- After an overload, the workers may need long for the requests that they already have.
function Overload:has_only_old_answers(now)
    local seconds = self.is_saturated and TRIAL_INTERVAL or 2 * YOUNG_SECONDS
    return now - self.round.began > seconds and self.old_answer > self.round.began + YOUNG_SECONDS
end

-- Beside a crowd, a costly page is old before its answers can show the overload. So its age counts as its time.
function Overload:retire(request, now)
    local times = request.page.times
    local seconds = now - request.began
    local slowdown = times:slowdown_of(seconds)
    local is_costly = slowdown > AS_USUAL and slowdown <= YOUNG_SLOWDOWN
    if is_costly and self.state == "open" and self:is_crowded(now) then
        times:learn_variance(seconds)
        self.round:add(times, seconds)
    else
        self.is_proven = true
    end
    self:release(request)
end

function Overload:review(has_queue, now)
    while self.young.first and is_old(self.young.first, now) do
        self:retire(self.young.first, now)
    end
    if has_queue then
        self.needed = now
    end
    if self:is_round_complete(now) then
        self:end_round(has_queue, now)
    end
    if self.state == "open" then
        if now - self.widened >= self:seconds_to_widen() then
            self:widen(now)
        end
    elseif now - self.needed > CALM_SECONDS or self:has_only_old_answers(now) then
        self:open(now)
    elseif self.state == "limited" and self.is_saturated and now // TRIAL_INTERVAL > self.tried // TRIAL_INTERVAL then
        self:begin_trial(now)
    end
end

-- A page without requests in the workers need not wait for the requests of other pages.
function Overload:has_room_for(page)
    local spare = page.running == 0 and self.least or 0
    return page.only_waits or self.young.length < self.limit + spare
end

-- Returns whether a limit that may be too low keeps requests waiting. That is no reason to refuse them.
function Overload:is_searching()
    return self.young.length >= self.limit and not self.is_saturated
end
