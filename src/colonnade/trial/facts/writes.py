"""What a unit writes: to a read-only place, into a missing folder, to SQLite, and where it leaves an upload."""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Iterator
from dataclasses import replace
from posixpath import basename, dirname

from colonnade.model.app import App
from colonnade.spec.sqlite_files import SUFFIXES
from colonnade.spec.tables.values import IMAGE_PATH
from colonnade.trial.facts.calls import DELETES, MAKES_FOLDER, FileCall
from colonnade.trial.facts.fact import GRACE, Advice, Cure, Fact, line_advice, spec_line
from colonnade.trial.facts.places import is_below, is_upload, own_path

REFUSED = ("EROFS", "EACCES")
# Interpreters, fontconfig and libuuid go on without these files.
HARMLESS = re.compile(r"^/(dev|proc|sys)/|__pycache__|/(fontconfig|libuuid)\b|/\.colonnade/")
JOURNAL = re.compile(r"-(journal|wal)$")
"""SQLite looks for both files before it reads a database."""
BEAT_SCHEDULE = re.compile(r"/tmp/celerybeat")  # noqa: S108 - as `init` writes it
"""Celery beat makes this file anew at each start. Since Python 3.13 it is an SQLite database."""
TEMPORARY = ("/tmp", "/var/tmp", "$HOME")  # noqa: S108 - paths that the app uses
USE_POSTGRES = "use PostgreSQL: the app gets its address in DATABASE_URL"


class Writes:
    def __init__(self, app: App, who: str, was_left_out: Callable[[str], bool]) -> None:
        self._app, self._who, self._was_left_out = app, who, was_left_out
        self._failed: dict[str, tuple[float, FileCall]] = {}
        self._reported: set[str] = set()
        self._open_to_write: set[str] = set()
        self._facts: list[Fact] = []
        self.created: dict[str, float] = {}
        """When each file that still exists was created, by its own path."""

    def see(self, call: FileCall, now: float) -> None:
        """Records a traced call that writes, creates or deletes a file, and notices SQLite databases in use."""
        if not (call.writes or call.name in DELETES or call.opened or JOURNAL.search(call.path)):
            return
        if HARMLESS.search(call.path):
            return
        path = own_path(self._app, call.path, call.folder)
        if (database := JOURNAL.sub("", path)) != path and database in self._open_to_write:
            self._open_to_write.remove(database)
            if not BEAT_SCHEDULE.match(database):
                self._facts.append(self._sqlite(database))
        if not call.error:
            self._see_success(call, path, now)
        elif "O_RDWR" in call.flags and path.endswith(SUFFIXES) and self._was_left_out(path):
            # SQLite opens each database like this, also to read it. The fact is that the file is missing.
            return
        elif (call.writes and call.error in REFUSED) or (call.creates and call.error == "ENOENT"):
            self._failed.setdefault(path, (now, call))

    def _see_success(self, call: FileCall, path: str, now: float) -> None:
        """Records what a successful call has opened, created, renamed or deleted, and forgets its earlier failure."""
        # A program that wanted to read and write may be content with reading, as SQLite is.
        if path in self._failed and (call.writes or "O_RDWR" in self._failed[path][1].flags):
            del self._failed[path]
        if "O_RDWR" in call.flags:
            self._open_to_write.add(path)
        if call.name in DELETES:
            self.created.pop(path, None)
        elif call.former:
            self.created.pop(own_path(self._app, call.former, call.folder), None)
            self.created[path] = now
        elif call.creates and call.opened:
            # A link of the app's own may lead into the uploads.
            target = own_path(self._app, call.opened, call.folder)
            self.created[target if is_upload(self._app, target) else path] = now

    def due(self, now: float) -> Iterator[Fact]:
        """Yields the facts that are certain by now."""
        yield from self._facts
        self._facts = []
        places = {path: _place(path, call) for path, (_, call) in self._failed.items()}
        for path in [path for path, (since, _) in self._failed.items() if now - since >= GRACE]:
            call, place = self._failed.pop(path)[1], places[path]
            # Of a/b/c, a/b and a, the failure at a is the cause.
            if not any(is_below(place, other) for other in {*places.values()} - {place} | self._reported):
                self._reported.add(place)
                yield self._failed_write(path, place, call)

    def left_behind(self, began: float, ended: float) -> Iterator[Fact]:
        """Yields a fact for each folder outside the uploads that still has a file from the time of an upload."""
        paths = [path for path, at in self.created.items() if began <= at <= ended]
        if any(is_upload(self._app, path) for path in paths):
            return
        for path in paths:
            text = f"{self._who} keeps an uploaded file in {path}: other workers lack it, and a restart deletes it"
            yield Fact("write", dirname(path), text, self._use_uploads("uploads", can_move=True).text)

    def _sqlite(self, path: str) -> Fact:
        """Returns the fact that a SQLite database is open for writing."""
        loss = "servers overwrite each other's changes" if is_upload(self._app, path) else "each start loses its data"
        return Fact(
            "sqlite", path, f"{self._who} has the SQLite database {path} open for writing: {loss}", USE_POSTGRES
        )

    def _failed_write(self, path: str, place: str, call: FileCall) -> Fact:
        """Returns the fact for a failed write: a missing folder, a SQLite file, or a place that is read-only."""
        app, text = self._app, f"{self._who} cannot create {path}: the folder {place} does not exist"
        if call.error == "ENOENT" and is_upload(app, place):
            command = " && ".join(filter(None, (f"mkdir -p {shlex.quote(place)}", app.migrate)))
            return Fact("missing-folder", place, text).advised(line_advice(Cure("migrate", command)))
        if call.error == "ENOENT" and any(is_below(place, folder) for folder in TEMPORARY):
            return Fact("missing-folder", place, text, "let the app create it: each start has an empty /tmp and $HOME")
        if path.endswith(SUFFIXES):
            return Fact("sqlite", path, f"{self._who} cannot write the database file {path}", USE_POSTGRES)
        text = f"{self._who} cannot write {path}: only uploads and /tmp are writable"
        return Fact("write", place, text).advised(self.advice(path, place))

    def advice(self, path: str, place: str) -> Advice:
        """Returns how the app can write a path, whose folder is `place`."""
        app = self._app
        writable = Cure("writable", (*(app.image.writable if app.image else app.writable), place))
        is_file = "." in basename(place).lstrip(".")
        kept = [folder.path for folder in (app.uploads, app.disk) if folder]
        is_taken = any(is_below(folder, place) for folder in (*kept, *app.writable))
        is_own = not (place.startswith(("/", "site-packages")) or is_file or is_taken)
        can_be_named = re.fullmatch(IMAGE_PATH, place) and (app.image or is_own)
        if can_be_named and app.static and (is_below(place, app.static) or is_below(app.static, place)):
            text = f"add {writable.line}, and remove static and static_url, so that the app serves what it writes there"
            text = f"{self._use_uploads(place, can_move=True).text}; if the files are temporary, {text}"
            return Advice(text, (replace(writable, beside=(("static", None), ("static_url", None))),))
        if re.search(r"(^|[/.])logs?($|[/.])", path):
            text = "let the app log to standard error; colonnade logs shows that"
            return (
                Advice(f"{text}. Or add {writable.line}", (writable,)) if can_be_named and not is_file else Advice(text)
            )
        keep = self._use_uploads(place, can_move=not can_be_named)
        if not can_be_named:
            return Advice(f"{keep.text}; if the files are temporary, move them to /tmp")
        return Advice(f"{keep.text}; if the files are temporary, add {writable.line}", (*keep.cures, writable))

    def _use_uploads(self, place: str, *, can_move: bool = False) -> Advice:
        """Returns the advice to write to the uploads folder, or to declare `place` as that folder."""
        if self._app.uploads:
            return Advice(f"configure the app to write below {self._app.uploads.path}")
        if can_move or "." in basename(place).lstrip("."):
            return Advice(f"{spec_line('uploads', 'uploads')}, and configure the app to write there")
        return line_advice(Cure("uploads", place))


def _place(path: str, call: FileCall) -> str:
    """Returns the folder that a failed write is about, or the file if it is at the top of the app's folder."""
    if call.name in MAKES_FOLDER and call.error != "ENOENT":
        return path
    return dirname(path).rstrip("/") or path
