-- managed by colonnade: change colonnade.toml and apply, not this file
-- Breaks the transfer of a WSGI answer that has failed halfway. granian would end such an answer as if it were whole.
--
-- The worker sends the request's random txn.failure_mark as the last bytes: see colonnade_answers.py.
local CAUSE = "the app failed in the middle of its answer"
local Answer = { id = "failed answers", flags = filter.FLT_CFG_FL_HTX }
Answer.__index = Answer

function Answer:new()
    return setmetatable({ tail = "" }, Answer)
end

-- An answer that is shorter than its Content-Length breaks by itself.
function Answer:http_headers(txn, message)
    if message:is_resp() and txn.f:res_hdr_cnt("Content-Length") == 0 then
        self.mark = txn:get_var("txn.failure_mark")
        if self.mark then
            filter.register_data_filter(self, message.channel)
        end
    end
end

function Answer:http_payload(txn, message)
    local length = message:input()
    -- The length includes HAProxy's own block for the end of a message.
    local count = math.min(length, 2 * #self.mark)
    if count > 0 then
        self.tail = (self.tail .. (message:body(length - count, count) or "")):sub(-#self.mark)
    end
    if self.tail == self.mark then
        txn:set_var("txn.cause", CAUSE)
        -- In HAProxy 3.0 only an error breaks the transfer here: filter.ERROR and txn:done() do not.
        error(CAUSE, 0)
    end
end

core.register_filter("break_failed_answer", Answer, function(answer)
    return answer
end)
