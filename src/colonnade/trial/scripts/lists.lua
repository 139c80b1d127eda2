-- For Valkey: the lists in all databases, as JSON, and whether a client has ever added to a list.
local lists = {}
for database in server.call("INFO", "keyspace"):gmatch("db(%d+):") do
    server.call("SELECT", database)
    for _, name in ipairs(server.call("SCAN", 0, "COUNT", 10000, "TYPE", "list")[2]) do
        lists[name] = { server.call("LLEN", name), server.call("EXISTS", "_kombu.binding." .. name) == 1 }
    end
end
local has_pushed = server.call("INFO", "commandstats"):find("cmdstat_[lr]push") ~= nil
return cjson.encode({ lists = lists, has_pushed = has_pushed })
