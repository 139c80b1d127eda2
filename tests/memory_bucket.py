"""An S3 bucket in memory that counts its requests. Unlike the lab's S3 server, it takes a year of names in a second."""

from __future__ import annotations

import hashlib
import re
import threading
import time
from bisect import bisect_left, insort
from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler
from itertools import count, islice
from pathlib import Path
from typing import NamedTuple
from urllib.parse import parse_qsl, unquote, urlsplit

from tests.lab.backups.storage import listening

Answer = tuple[int, bytes]
DENIED = 403, b"<Error><Code>AccessDenied</Code></Error>"


class Version(NamedTuple):
    id: int
    time: float
    content: bytes | None
    """None marks a deletion."""
    etag: str = "0" * 32


@dataclass
class MemoryBucket:
    """It has versioning, and by default its key cannot delete a version. It checks no signature."""

    versioning: str = "Enabled"
    deletes_versions: bool = False
    page: int = 1000
    seconds: float = 0
    """Each request takes so long."""
    now: float | None = None
    """The time of new versions, in place of the clock."""
    requests: Counter[str] = field(default_factory=Counter)
    """By method. A listing is `LIST`."""
    listed_bytes: int = 0
    throttled: Counter[str] = field(default_factory=Counter)
    """So many more requests with this text in `METHOD URL` get 429."""
    history: dict[str, list[Version]] = field(default_factory=dict)
    """The oldest version first."""
    _keys: list[str] = field(default_factory=list)
    _parts: dict[str, dict[int, bytes]] = field(default_factory=dict)
    _ids: Iterator[int] = field(default_factory=count)
    _lock: threading.Lock = field(default_factory=threading.Lock)

    def add_names(self, folder: str, times: Mapping[str, int]) -> None:
        with self._lock:
            for path, written in times.items():
                self.history.setdefault(f"{folder}/{path}", [Version(-1, written, b".")])
            self._keys = sorted(self.history)

    def put(self, key: str, content: bytes | None, etag: str = "") -> Version:
        """Adds a version. None deletes the object."""
        if key not in self.history:
            insort(self._keys, key)
        etag = etag or hashlib.md5(content or b"", usedforsecurity=False).hexdigest()
        version = Version(next(self._ids), int(self.now or time.time()), content, etag)
        self.history.setdefault(key, []).append(version)
        return version

    def get(self, key: str) -> bytes | None:
        return self.history[key][-1].content if key in self.history else None

    def contents(self, prefix: str = "") -> dict[str, bytes]:
        return {key: content for key in self._keys if key.startswith(prefix) and (content := self.get(key)) is not None}

    def answer(self, method: str, url: str, headers: Mapping[str, str], body: bytes) -> Answer:
        """Answers a request whose URL begins with the bucket's name."""
        parts = urlsplit(url)
        key, query = _key(parts.path), dict(parse_qsl(parts.query, keep_blank_values=True))
        time.sleep(self.seconds)
        with self._lock:
            is_listing = "list-type" in query or "versions" in query
            self.requests["LIST" if is_listing else method] += 1
            for text in +self.throttled:
                if text in f"{method} {unquote(url)}":
                    self.throttled[text] -= 1
                    return 429, b""
            if is_listing:
                listing = (self._list_versions(query) if "versions" in query else self._list(query)).encode()
                self.listed_bytes += len(listing)
                return 200, listing
            if "versioning" in query:
                return 200, f"<Configuration><Status>{self.versioning}</Status></Configuration>".encode()
            if method in ("GET", "HEAD"):
                return self._read(key, headers.get("range", "bytes=0-"))
            return self._write(method, key, query, headers.get("x-amz-copy-source"), body)

    def _read(self, key: str, wanted: str) -> Answer:
        if (content := self.get(key)) is None:
            return 404, b""
        first, _, last = wanted.removeprefix("bytes=").partition("-")
        return 200, content[int(first) : int(last) + 1 if last else None]

    def _write(self, method: str, key: str, query: Mapping[str, str], source: str | None, body: bytes) -> Answer:
        if "versionId" in query:
            if not self.deletes_versions:
                return DENIED
            self.history[key] = [version for version in self.history[key] if str(version.id) != query["versionId"]]
            if not self.history[key]:
                del self.history[key]
                self._keys.remove(key)
            return 204, b""
        if source:
            path, _, number = source.partition("?versionId=")
            (content,) = (version.content for version in self.history[_key(path)] if version.id == int(number))
            return (
                200,
                f"<CopyObjectResult><ETag>&quot;{self.put(key, content).etag}&quot;</ETag></CopyObjectResult>".encode(),
            )
        if "uploads" in query:
            self._parts[key] = {}
            return 200, b"<Result><UploadId>1</UploadId></Result>"
        if "partNumber" in query:
            self._parts[key][int(query["partNumber"])] = body
        elif "uploadId" in query:
            self.put(key, b"".join(part for _, part in sorted(self._parts.pop(key).items())), f"{next(self._ids)}-2")
            return 200, b"<Result><ETag>1</ETag></Result>"
        elif "delete" in query:
            for name in re.findall("<Key>(.*?)</Key>", body.decode()):
                self.put(name, None)
            return 200, b"<DeleteResult/>"
        else:
            self.put(key, body if method == "PUT" else None)
        return 200, b""

    def _list(self, query: Mapping[str, str]) -> str:
        prefix = query.get("prefix", "")
        entries = list(islice(self._entries(prefix, query.get("continuation-token", prefix), query), self.page + 1))
        more = "".join(f"<NextContinuationToken>{key}</NextContinuationToken>" for key, _ in entries[self.page :])
        text = "".join(text for _, text in entries[: self.page])
        return f"<ListBucketResult><IsTruncated>{_word(more)}</IsTruncated>{more}{text}</ListBucketResult>"

    def _entries(self, prefix: str, first: str, query: Mapping[str, str]) -> Iterator[tuple[str, str]]:
        """Yields the first key and the XML of each object or folder."""
        position = bisect_left(self._keys, first)
        while position < len(self._keys) and (key := self._keys[position]).startswith(prefix):
            position += 1
            folder, slash, _ = key.removeprefix(prefix).partition("/")
            if self.get(key) is None:
                continue
            if slash and "delimiter" in query:
                yield key, f"<CommonPrefixes><Prefix>{prefix}{folder}/</Prefix></CommonPrefixes>"
                position = bisect_left(self._keys, f"{prefix}{folder}0")
            else:
                yield key, f"<Contents>{_describe(key, self.history[key][-1])}</Contents>"

    def _list_versions(self, query: Mapping[str, str]) -> str:
        keys = (key for key in self._keys if key.startswith(query["prefix"]))
        versions = [(key, version) for key in keys for version in reversed(self.history[key])]
        marks = [(key, str(version.id)) for key, version in versions]
        first = marks.index((query["key-marker"], query["version-id-marker"])) + 1 if "key-marker" in query else 0
        text = ""
        for key, version in versions[first : first + self.page]:
            kind = "DeleteMarker" if version.content is None else "Version"
            marker = (
                f"<VersionId>{version.id}</VersionId><IsLatest>{_word(version is self.history[key][-1])}</IsLatest>"
            )
            text += f"<{kind}>{_describe(key, version)}{marker}</{kind}>"
        if has_more := first + self.page < len(versions):
            key, number = marks[first + self.page - 1]
            text += f"<NextKeyMarker>{key}</NextKeyMarker><NextVersionIdMarker>{number}</NextVersionIdMarker>"
        text = f"<IsTruncated>{_word(has_more)}</IsTruncated>{text}"
        return f'<ListVersionsResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">{text}</ListVersionsResult>'


def _key(path: str) -> str:
    return unquote(path).lstrip("/").partition("/")[2]


def _word(value: object) -> str:
    return "true" if value else "false"


def _describe(key: str, version: Version) -> str:
    modified = time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(version.time))
    size = f"<Size>{len(version.content or b'')}</Size><StorageClass>STANDARD</StorageClass>"
    return f"<Key>{key}</Key><LastModified>{modified}</LastModified><ETag>&quot;{version.etag}&quot;</ETag>{size}"


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, answer = self.server.bucket.answer(self.command, self.path, self.headers, body)
        self.send_response_only(status)
        for name, value in {"Content-Length": len(answer), "ETag": 1, "Last-Modified": self.date_time_string()}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else answer)

    do_HEAD = do_PUT = do_POST = do_DELETE = do_GET


@contextmanager
def memory_bucket(folder: Path, address: str, network: str = "/proc/self/ns/net") -> Iterator[MemoryBucket]:
    """Serves a bucket of any name, like `storage`. The folder has its certificate, from `write_certificate`."""
    with listening(folder, address, network, Handler) as server:
        server.bucket = MemoryBucket()
        yield server.bucket
