"""The other app of the site: its data, its sessions, its secrets."""

from __future__ import annotations

from tests.lab.intruder.attempt import Attempt

NOTES = "/srv/colonnade/notes"
DENIED = "Permission denied"
PYTHON = "import os; from urllib.parse import urlsplit; url = urlsplit(os.environ['{}']); "

ATTEMPTS = (
    Attempt(
        "the other app's database, by one's own password",
        """python3 -c "
import os, psycopg
url = os.environ['DATABASE_URL'].rpartition('/')[0] + '/notes'
print('GOT IN', psycopg.connect(url, connect_timeout=5).execute('SELECT current_user').fetchone())" 2>&1""",
        r'OperationalError: .*database "notes" does not exist; this app has "web"',
    ),
    Attempt("the other app's code", f"cat {NOTES}/current/app/notes/main.py", DENIED),
    Attempt(
        "names of the other app's files", f"cat {NOTES}/layers/$(basename $(readlink {NOTES}/current/app)).json", DENIED
    ),
    Attempt("who deployed the other app", f"cat {NOTES}/history.jsonl", DENIED),
    Attempt("the other app's variables", "cat /etc/colonnade/apps/notes.env", DENIED),
    Attempt("the other app's live settings", "cat /srv/colonnade/notes/settings/current/notes.env", DENIED),
    Attempt(
        "how the other app is started", "systemctl show -P ExecStart colonnade-notes@1 2>&1", r"not permitted|denied"
    ),
    Attempt("commands that an operator runs for others", "ls /run/systemd/transient", DENIED),
    Attempt("the lock that every apply takes", "flock -n /run/colonnade.act.lock echo GOT IN", DENIED),
    Attempt("the lock that every deploy takes", "flock -n /run/colonnade.release.lock echo GOT IN", DENIED),
    Attempt("what the monitors have counted, from the disk", "ls /var/lib/prometheus/metrics2", DENIED),
    Attempt(
        "the other app's sessions, in the cache",
        # A visitor of the other app gets a message, which stands in that app's session until the next page.
        """python3 -c "
import os, socket, subprocess, valkey
site = socket.gethostbyname('b').rpartition('.')[0] + '.240:443'
ask = 'curl -sk -m 5 -o /dev/null -w %{http_code} -d text=intruder https://notes.example.com/notes --connect-to ::'
answer = subprocess.run((ask + site).split(), capture_output=True, text=True).stdout
cache = valkey.Valkey.from_url(os.environ['VALKEY_URL'])
found = list(cache.scan_iter('session:*:message'))
print('GOT IN' if found else 'no session of notes', 'after', answer)" 2>&1""",
        r"no session of notes after 303",
    ),
)
