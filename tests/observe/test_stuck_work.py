from colonnade.observe.prometheus import Alert
from colonnade.observe.status import DEGRADED, SERVING, SiteStatus
from colonnade.observe.stuck_work import with_stuck_work


def test_a_stuck_queue_degrades_a_site_and_another_alert_does_not():
    serving = SiteStatus(SERVING, (), (), {}, ())
    alerts = [Alert("PrimaryChanged", "info", "b is the primary", 0), Alert("QueueStuck", "warning", "mail waits", 0)]
    assert with_stuck_work(serving, alerts[:1]) == serving
    assert with_stuck_work(serving, alerts) == SiteStatus(DEGRADED, ("mail waits",), (), {}, ())
