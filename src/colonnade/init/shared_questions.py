"""Questions that several rules ask. Entries with the same question share a line, and get one answer."""

COMMAND = "the project runs it, and the site does not. Does it belong in processes, jobs, migrate or collect?"
TASK = "nothing runs it on the site. Does it belong in build, collect, migrate or jobs, or once in exec?"
OF_IMAGE = (
    "the project installs, builds or runs it, and the site does not. Does the app need it? "
    "Then use dockerfile, or set build or migrate"
)
FOLDER = (
    "the app may write files there. The site is read-only and keeps only uploads. "
    "Do they belong in uploads, in /tmp, or in an image's writable?"
)
MAIL = "does the app send mail? Then set its mail server, and open the port in [firewall] egress"
PORT = (
    "does the app open this port, or connect to it? "
    "Workers on one server cannot share a second port, and an outgoing one needs [firewall] egress"
)
COPIED = "its value is copied, and may be an example or the authors' own. Is it right on the site?"
DEFAULT = "the spec does not set it. Is its default right?"
MIGRATIONS = "init found no command for the migrations. Does the app create its tables itself? If not, set migrate"
ADDRESS = 'the spec lacks it. The app is behind a proxy, at "https://${DOMAIN}". Do its links and cookies need it?'
