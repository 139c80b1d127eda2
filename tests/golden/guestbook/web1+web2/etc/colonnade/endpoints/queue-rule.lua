-- managed by colonnade: change colonnade.toml and apply, not this file
-- Decides which waiting request gets the next slot, and which is refused. It uses nothing of HAProxy.
--
-- Each page has a lane, and the lanes take turns. Requests wait through a burst and through a stall, such as a failover.
-- A queue that does not shrink otherwise means overload, and then a request waits only briefly.
local REVIEW_SECONDS = 2
local LONGEST_STALL = 35
local OVERLOAD_WAIT = 1
-- An overload is over when no request has waited for so long.
local CALM_SECONDS = 5

Queue = {}
Queue.__index = Queue

-- `wake` is called with each request that has waited, once its `state` is "admitted" or "refused".
function Queue.new(slots, timeout, wake)
    local queue = { slots = slots, timeout = timeout, wake = wake, lanes = {}, turns = {}, length = 0, used = -math.huge }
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
    if self.length == 0 and (not self.is_overloaded or now - self.used > CALM_SECONDS) then
        self.is_overloaded, self.began, self.patient_until = false, now, now
        self.reviewed, self.reviewed_length = now, math.huge
    end
    local lane = self:lane_of(request)
    request.state, request.arrived = "waiting", now
    lane.last = lane.last + 1
    lane[lane.last] = request
    self.length, self.used = self.length + 1, now
end

local function first_waiting(lane)
    while lane[lane.first] and lane[lane.first].state ~= "waiting" do
        lane[lane.first] = nil
        lane.first = lane.first + 1
    end
    return lane[lane.first]
end

function Queue:end_wait(request, state)
    request.state, self.length = state, self.length - 1
    self.wake(request)
end

function Queue:admit_waiting(now)
    local position = 1
    while self.slots.free > 0 and self.turns[position] do
        local request = first_waiting(self.turns[position])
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
    if request.state == "waiting" then
        self:end_wait(request, "refused")
    end
    self.slots:release(request)
    self:admit_waiting(now)
end

function Queue:review(now)
    local seconds = now - self.began
    local is_stalled = 3 * #self.slots:held_since(now - REVIEW_SECONDS) >= self.slots.count
    if is_stalled then
        -- The workers get as long again to catch up.
        self.is_overloaded, self.patient_until = seconds > LONGEST_STALL, now + seconds + REVIEW_SECONDS
    else
        self.is_overloaded = now > self.patient_until and self.length >= self.reviewed_length
    end
    self.reviewed, self.reviewed_length = now, self.length
end

-- Refuses the requests that have waited too long, and drops empty lanes.
function Queue:expire(now)
    if not self.is_overloaded and now - self.reviewed >= REVIEW_SECONDS then
        self:review(now)
    end
    local patience, turns = self.is_overloaded and OVERLOAD_WAIT or self.timeout, {}
    for _, lane in ipairs(self.turns) do
        while first_waiting(lane) and now - first_waiting(lane).arrived >= patience do
            self:end_wait(first_waiting(lane), "refused")
        end
        if first_waiting(lane) then
            table.insert(turns, lane)
        else
            self.lanes[lane.name] = nil
        end
    end
    self.turns = turns
end
