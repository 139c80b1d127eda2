-- managed by colonnade: change colonnade.toml and apply, not this file
-- Of the replicas with the fewest connections, PgBouncer's new connection gets the replica on this server. That saves each
-- query a round trip through the network, and leaves the connections as balanced as `leastconn` does.
local OWN = "b"
local ANSWER_SECONDS = 0.1

-- `use-server` would also take a server that is drained, or has no weight.
local function is_in_rotation(replica)
    return replica:get_weight() > 0 and replica:get_stats()["status"]:find("^UP") ~= nil
end

local function has_fewest_connections(own)
    for _, replica in pairs(core.backends["replicas"].servers) do
        if replica:get_cur_sess() < own:get_cur_sess() and is_in_rotation(replica) then
            return false
        end
    end
    return is_in_rotation(own)
end

-- Without txn.replica, `leastconn` chooses.
core.register_action("prefer_own_replica", { "tcp-req" }, function(txn)
    local own = core.backends["replicas"].servers[OWN]
    -- A replica that has just crashed must not get each of PgBouncer's attempts until a health check notices.
    -- While the replica answers, other connections can arrive.
    if has_fewest_connections(own) and takes_logins(own, ANSWER_SECONDS) and has_fewest_connections(own) then
        txn:set_var("txn.replica", OWN)
    end
end)
