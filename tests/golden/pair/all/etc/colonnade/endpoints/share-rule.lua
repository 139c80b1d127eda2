-- managed by colonnade: change colonnade.toml and apply, not this file
-- Decides which share of its requests the primary's server keeps, and which worker gets the others. It uses nothing of
-- HAProxy: shares.lua does. docs/design/request-path.md

-- In percent. The last step leaves enough answers to see that the server is fast again.
local SHARES = { 100, 75, 56, 42, 32, 24, 18, 14 }
-- The primary's answer time, divided by that of the slowest other server. Between the two the share stays.
-- The gap is wider than the effect of one step, or the share would swing.
local SLOWER, AS_FAST = 1.3, 1.05
-- A step down waits until the queues have followed the last step. A step up is never urgent.
local STEP_DOWN_SECONDS, STEP_UP_SECONDS = 5, 60
local FEWEST_ANSWERS, STANDARD_ERRORS = 10, 2
-- Added to each answer time: 1 ms against 2 ms is the network, and no queue.
local BASE_MILLISECONDS = 10

function full_share(primary, time)
    return { primary = primary, step = 1, percent = SHARES[1], since = time, times = {} }
end

-- Of the logarithms, so that one long report among many pages counts little. Also returns the square of the mean's error.
local function mean_of(times)
    local mean = times.sum / times.count
    return mean, math.max(0, times.squares / times.count - mean * mean) / (times.count - 1)
end

-- Returns the logarithm of the ratio, and how much of it may be chance. Returns nothing while there are too few answers.
local function compare(share)
    local own, slowest = share.times[share.primary], nil
    for _, times in pairs(share.times) do
        if times ~= own and times.count >= FEWEST_ANSWERS and (not slowest or mean_of(times) > mean_of(slowest)) then
            slowest = times
        end
    end
    if own and own.count >= FEWEST_ANSWERS and slowest then
        local own_mean, own_error = mean_of(own)
        local other_mean, other_error = mean_of(slowest)
        return own_mean - other_mean, STANDARD_ERRORS * math.sqrt(own_error + other_error)
    end
end

local function begin_step(share, step, time)
    share.step = math.max(1, math.min(#SHARES, step))
    share.percent, share.since, share.times = SHARES[share.step], time, {}
end

function count_answer(share, server, milliseconds, time)
    local times = share.times[server] or { count = 0, sum = 0, squares = 0 }
    local value = math.log(milliseconds + BASE_MILLISECONDS)
    times.count, times.sum, times.squares = times.count + 1, times.sum + value, times.squares + value * value
    share.times[server] = times
    if server ~= share.primary or time - share.since < STEP_DOWN_SECONDS then
        return
    end
    local ratio, chance = compare(share)
    if ratio and ratio - chance > math.log(SLOWER) then
        begin_step(share, share.step + 1, time)
    elseif ratio and time - share.since >= STEP_UP_SECONDS then
        begin_step(share, ratio < math.log(AS_FAST) and share.step - 1 or share.step, time)
    end
end

-- Returns the position of the least busy worker, as `leastconn` would, but a worker of the primary's server counts as having
-- twice its requests and one more. So it still takes requests when the others have a queue. Among equals the first wins.
-- `requests_of` returns nil for a worker that is not in rotation.
function least_busy(workers, primary, requests_of)
    local best, least
    for position, worker in ipairs(workers) do
        local requests = requests_of(worker)
        if requests then
            requests = worker.server == primary and 2 * requests + 1 or requests
            if requests == 0 then
                return position
            end
            local load = (requests + 1) / worker.weight
            if not least or load < least then
                best, least = position, load
            end
        end
    end
    return best
end
