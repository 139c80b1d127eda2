"""Makes a folder in a bucket with versioning what it was at an earlier moment: docs/design/backups.md.

Reverting only adds versions: a copy of the version of that moment, or the mark of a deletion. So it needs no right to
delete a version, works under an object lock, and can be undone with a later moment.
"""

from __future__ import annotations

import json
import re
import time
from collections import defaultdict
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import TypedDict
from urllib.parse import quote, urlencode

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.bucket import PATIENCE, Bucket, describe_refusal, send
from colonnade.onhost.lib.versions import State, Version, needs_change, parse_page, states
from colonnade.onhost.lib.wal_archive import TIMES, is_segment
from colonnade.onhost.steps.takeover_record import NAME as TAKEOVER

# So many objects are written at once.
PARALLEL = 16
# Each round lists the folder again, and finds what was written meanwhile.
ROUNDS = 3
# Seconds for the copy of an object, which has up to 1 GB.
COPY_SECONDS = 300
TEST_OBJECT = "colonnade-test-of-versions"
BACKUP_LIST = re.compile(r"/backup/[^/]+/backup\.info(\.copy)?$")
IN_ARCHIVE = re.compile(r"(.+/archive/[^/]+/\d+-\d+)/(?:\w+/)?([0-9A-F]{8}[^/]+)")


class Survey(TypedDict):
    returning: int
    """Objects that were deleted or overwritten since the moment."""
    hidden: int
    """Objects that were added since."""
    has_backups: bool
    """At the moment."""
    deleted: float | None
    """When the list of the backups was last deleted."""
    archived: float | None
    """When the last segment before the moment was archived."""
    releases: dict[str, float]
    """When each file of the saved releases was written."""


class Progress(TypedDict):
    done: int
    total: int


def read_versioning(bucket: Bucket, patience: float = PATIENCE) -> tuple[bool | None, str]:
    """Returns whether the bucket keeps versions, or None and the storage's refusal. Raises Failed without an answer."""
    status, answer = send(bucket, "GET", "", "versioning=", patience=patience)
    if status != 200:
        return None, describe_refusal(status, answer)
    return b">Enabled</" in answer, ""


def can_delete_versions(bucket: Bucket, patience: float) -> bool:
    """Writes a test object, and returns whether the key can delete its version for good. Raises Failed."""
    key = f"{bucket['folder']}/{TEST_OBJECT}"
    _require(bucket, f"write {key}", "PUT", key, body=b"written by colonnade doctor; it can be deleted\n")
    written = [version for version in _list_versions(bucket, key) if version.is_latest and version.etag]
    if not written:
        raise Failed(f"the bucket lists no version of {key}")
    status, answer = send(bucket, "DELETE", key, f"versionId={quote(written[0].id, safe='')}", patience=patience)
    if status < 300:
        return True
    send(bucket, "DELETE", key, patience=patience)
    if status >= 500 or status == 429:
        raise Failed(describe_refusal(status, answer))
    return False


def survey_folder(bucket: Bucket, moment: float) -> Survey:
    """Says what `revert_folder` would do. It changes nothing."""
    versions = _site_versions(bucket)
    objects = list(states(versions, moment))
    changes = list(filter(needs_change, objects))
    then = {state.key: state.then.time for state in objects if state.then}
    deletions = (version.time for version in versions if not version.etag and BACKUP_LIST.search(version.key))
    segments = (written for key, written in then.items() if IN_ARCHIVE.match(key) and is_segment(_file_name(key)))
    releases = f"{bucket['folder']}/releases/"
    return {
        "returning": sum(bool(change.then) for change in changes),
        "hidden": sum(not change.then for change in changes),
        "has_backups": any(map(BACKUP_LIST.search, then)),
        "deleted": max(deletions, default=None),
        "archived": max(segments, default=None),
        "releases": {_file_name(key): written for key, written in then.items() if key.startswith(releases)},
    }


def revert_folder(bucket: Bucket, moment: float) -> Iterator[Progress]:
    """Makes the site's folder what it was just before the moment. Raises Failed unless a last listing confirms it."""
    # The copy of an object that was uploaded in parts gets another ETag.
    copies: dict[str, str] = {}
    for _ in range(ROUNDS):
        objects = list(states(_site_versions(bucket), moment))
        changes = [state for state in objects if needs_change(state) and not _is_copy(state, copies)]
        if not changes:
            _record_times(bucket, objects)
            return
        # With its archive.info back, the repository refuses the WAL of a new server's empty database.
        changes.sort(key=lambda change: ".info" not in change.key)
        yield from _change_all(bucket, changes, copies)
    raise Failed(f"{changes[0].key} keeps changing: another server still writes to the bucket, or deletes there")


def bring_back(bucket: Bucket, prefix: str, moment: float, *, overwrite: bool) -> Iterator[Progress]:
    """Brings back the objects with this prefix that were deleted since the moment, and keeps newer objects.

    With `overwrite`, objects that were overwritten get their former content too.
    """
    _require_versioning(bucket)
    objects = states(_list_versions(bucket, prefix), moment)
    changes = [state for state in objects if state.then and needs_change(state) and (overwrite or not state.now)]
    yield from _change_all(bucket, changes, {})


def _site_versions(bucket: Bucket) -> list[Version]:
    """Returns the versions in the site's folder. A later record of a takeover must stay, so that is left out."""
    _require_versioning(bucket)
    folder = f"{bucket['folder']}/"
    return [version for version in _list_versions(bucket, folder) if version.key != folder + TAKEOVER]


def _require_versioning(bucket: Bucket) -> None:
    """Raises Failed unless the bucket keeps versions. Otherwise a change here would destroy an object."""
    has_versions, refusal = read_versioning(bucket)
    if refusal:
        raise Failed(f"the key cannot ask whether {bucket['name']} keeps versions: {refusal}")
    if not has_versions:
        raise Failed(f"{bucket['name']} keeps no versions: versioning is off or suspended")


def _list_versions(bucket: Bucket, prefix: str) -> Iterator[Version]:
    """Yields all versions of the objects with this prefix."""
    following: dict[str, str] | None = {}
    while following is not None:
        query = urlencode(sorted({"prefix": prefix, "versions": "", **following}.items()), quote_via=quote)
        page = parse_page(_require(bucket, f"list the versions of {prefix}", "GET", "", query))
        yield from page.versions
        following = page.following or None


def _is_copy(state: State, copies: dict[str, str]) -> bool:
    return bool(state.now and state.now.etag == copies.get(state.key))


def _change_all(bucket: Bucket, changes: list[State], copies: dict[str, str]) -> Iterator[Progress]:
    """Makes the changes, and adds the ETag of each copy to `copies`."""
    threads = ThreadPoolExecutor(PARALLEL)
    try:
        for done, etag in enumerate(threads.map(partial(_change, bucket), changes), 1):
            copies[changes[done - 1].key] = etag
            if done % 100 == 0 or done == len(changes):
                yield {"done": done, "total": len(changes)}
    finally:
        threads.shutdown(cancel_futures=True)


def _change(bucket: Bucket, state: State) -> str:
    """Gives an object its former content, and returns the ETag of the copy. Hides an object that did not exist."""
    if not state.then:
        _require(bucket, f"hide {state.key}", "DELETE", state.key)
        return ""
    path = quote(f"/{bucket['name']}/{state.key}")
    source = f"{path}?versionId={quote(state.then.id, safe='')}"
    # Without the directive, some storages refuse to copy an object onto itself.
    headers = {"x-amz-copy-source": source, "x-amz-metadata-directive": "REPLACE"}
    status, answer = send(bucket, "PUT", state.key, headers=headers, seconds=COPY_SECONDS)
    # A copy can fail after the status 200.
    if status != 200 or not (etag := re.search(rb"<ETag>(?:\"|&quot;|&#34;)?([\w-]+)", answer)):
        raise Failed(f"the key cannot bring back {state.key}: {describe_refusal(status, answer)}")
    return etag[1].decode()


def _record_times(bucket: Bucket, objects: list[State]) -> None:
    """Writes into each archive when its copied files were first archived. The choice of a timeline needs that."""
    archives: dict[str, dict[str, int]] = defaultdict(dict)
    for key, then, now in objects:
        if then and then != now and (match := IN_ARCHIVE.fullmatch(key)):
            archives[match[1]][match[2]] = int(then.time)
    for archive, times in archives.items():
        key = f"{archive}/{TIMES}{time.time():.0f}.json"
        _require(bucket, f"write {key}", "PUT", key, body=json.dumps(times).encode())


def _require(bucket: Bucket, action: str, method: str, key: str, query: str = "", body: bytes = b"") -> bytes:
    status, answer = send(bucket, method, key, query, body, seconds=COPY_SECONDS if body else 60)
    if status >= 300:
        raise Failed(f"the key cannot {action}: {describe_refusal(status, answer)}")
    return answer


def _file_name(key: str) -> str:
    return key.rpartition("/")[2]
