-- managed by colonnade: change colonnade.toml and apply, not this file
-- Decides which waiting request gets the next slot, and which is refused. It uses nothing of HAProxy.
--
-- Each page has a lane, and the lanes take turns. Requests wait through a burst and through a stall, such as a failover.
-- A queue that does not shrink otherwise means overload, and then a request waits only briefly.
local REVIEW_SECONDS = 2
local LONGEST_STALL = 35
local OVERLOAD_WAIT = 1
-- An overload is over when no request has been refused for so long.
local CALM_SECONDS = 5

Queue = {}
Queue.__index = Queue

-- `wake` is called with each request that has waited, once its `state` is "admitted" or "refused".
function Queue.new(slots, timeout, wake)
    local queue = { slots = slots, timeout = timeout, wake = wake, lanes = {}, turns = {}, length = 0, overloaded_until = 0 }
    return setmetatable(queue, Queue)
end

function Queue:lane_of(request)
    local name = self.slots:page_of(request).name
    if not self.lanes[name] then
        self.lanes[name] = { name = name, first = 1, last = 0 }
        table.insert(self.turns, self.lanes[name])
    end
    return self.lanes[name]
end

function Queue:arrive(request, now)
    if self.slots:has_room_for(request) then
        request.state = "admitted"
        return self.slots:take(request, now)
    end
    if self.length == 0 then
        self.reviewed, self.late_length, self.stalled_since, self.patient_until = now, nil, nil, now
    end
    local lane = self:lane_of(request)
    request.state, request.arrived = "waiting", now
    lane.last = lane.last + 1
    lane[lane.last] = request
    self.length = self.length + 1
end

local function first_waiting(lane)
    while lane[lane.first] and lane[lane.first].state ~= "waiting" do
        lane[lane.first] = nil
        lane.first = lane.first + 1
    end
    return lane[lane.first]
end

local function last_waiting(lane)
    while lane[lane.last] and lane[lane.last].state ~= "waiting" do
        lane[lane.last] = nil
        lane.last = lane.last - 1
    end
    return lane[lane.last]
end

function Queue:end_wait(request, state)
    request.state, self.length = state, self.length - 1
    self.wake(request)
end

function Queue:admit_waiting(now)
    -- In an overload the oldest request has always waited to the limit, so every answer would be late.
    local next_of = now < self.overloaded_until and last_waiting or first_waiting
    local position = 1
    while self.slots.free > 0 and self.turns[position] do
        local request = next_of(self.turns[position])
        if request and self.slots:has_room_for(request) then
            self.slots:take(request, now)
            self:end_wait(request, "admitted")
            table.insert(self.turns, table.remove(self.turns, position))
        else
            position = position + 1
        end
    end
end

-- The request needs its slot or its place in the queue no longer.
function Queue:leave(request, now)
    -- A queue that shrinks because visitors give up does not recover.
    local has_given_up = request.state == "waiting" or (request.state == "admitted" and request.is_between_passes)
    if has_given_up and self.late_length then
        self.late_length = self.late_length - 1
    end
    if request.state == "waiting" then
        self:end_wait(request, "refused")
    end
    self.slots:release(request, now)
    self:admit_waiting(now)
end

function Queue:longest_wait(now)
    local seconds = 0
    for _, lane in ipairs(self.turns) do
        local request = first_waiting(lane)
        seconds = math.max(seconds, request and now - request.arrived or 0)
    end
    return seconds
end

-- Returns whether waiting is in vain. `late_length` is the length at the last review, if requests were late then.
function Queue:review(now)
    local late_length = self.late_length
    self.reviewed, self.late_length = now, self:longest_wait(now) >= OVERLOAD_WAIT and self.length or nil
    if 3 * self.slots:count_stalled(now - REVIEW_SECONDS, now - LONGEST_STALL) >= self.slots.count then
        self.stalled_since = self.stalled_since or now - REVIEW_SECONDS
        local seconds = now - self.stalled_since
        -- The workers get as long again to catch up.
        self.patient_until = now + math.min(seconds, LONGEST_STALL) + REVIEW_SECONDS
        return seconds > LONGEST_STALL
    end
    self.stalled_since = nil
    return now > self.patient_until and late_length and self.length >= late_length
end

-- Refuses the requests that have waited too long, and drops empty lanes.
function Queue:expire(now)
    if now - self.reviewed >= REVIEW_SECONDS and self:review(now) then
        self.overloaded_until = now + CALM_SECONDS
    end
    local patience, turns = now < self.overloaded_until and OVERLOAD_WAIT or self.timeout, {}
    for _, lane in ipairs(self.turns) do
        while first_waiting(lane) and now - first_waiting(lane).arrived >= patience do
            self:end_wait(first_waiting(lane), "refused")
            if now < self.overloaded_until then
                self.overloaded_until = now + CALM_SECONDS
            end
        end
        if first_waiting(lane) then
            table.insert(turns, lane)
        else
            self.lanes[lane.name] = nil
        end
    end
    self.turns = turns
end
