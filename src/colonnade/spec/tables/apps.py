"""An app in a spec."""

from __future__ import annotations

from typing import Annotated, Literal

from pydantic import BeforeValidator, Field

from colonnade.components.nginx.api import BodySize
from colonnade.components.shared.spec_table import Table
from colonnade.model.option_values import one_or_more, shaped
from colonnade.spec.tables.app_background import JobTable, ProcessTable, ServerNames
from colonnade.spec.tables.app_drill import DrillTable
from colonnade.spec.tables.app_folders import DiskEntry, UploadsEntry
from colonnade.spec.tables.app_page_cache import IgnoredTable
from colonnade.spec.tables.app_services import CacheTable, DatabaseTable
from colonnade.spec.tables.operators import SshKey
from colonnade.spec.tables.values import (
    APP_NAME,
    CALLABLE,
    FOLDER,
    IMAGE_PATH,
    OPERATOR,
    PACKAGE,
    PREFIX,
    URL_FOLDER,
    URL_PATH,
    Host,
    Line,
    MemorySize,
    Page,
    PublicKey,
    PythonVersion,
    Text,
    Variable,
    command_or_table,
)

CLOSED_PAGE = r"(/[A-Za-z0-9_~-][A-Za-z0-9_.~-]*)+/?"
"""A path that the load balancers close to visitors."""
ProcessEntry = Annotated[ProcessTable, BeforeValidator(command_or_table, json_schema_input_type=str | ProcessTable)]


class AppTable(Table):
    """One app. Exactly one of asgi, wsgi and command starts it, or an image does."""

    path: Line = Field(examples=["."], description="The folder with the app's code, relative to the spec.")
    stored_as: str | None = Field(
        default=None,
        pattern=APP_NAME,
        examples=["blog"],
        description="The original name of an app that you have renamed. The servers keep the app's data under that "
        "name.",
    )
    asgi: str | None = Field(
        default=None,
        pattern=CALLABLE,
        examples=["shop.main:app"],
        description="The ASGI application that the workers serve.",
    )
    wsgi: str | None = Field(
        default=None,
        pattern=CALLABLE,
        examples=["shop.wsgi:app"],
        description="The WSGI application that the workers serve.",
    )
    command: Line | None = Field(
        default=None,
        description="The command that starts a worker, which must serve HTTP on `$PORT`. In an image, the command "
        "replaces `CMD`.",
    )
    python: PythonVersion | None = Field(
        default=None,
        examples=["3.12"],
        description="The version of Python that each release brings along. Without the key, the app runs on Debian's.",
    )
    packages: tuple[Annotated[str, Field(pattern=PACKAGE)], ...] = Field(
        default=(),
        examples=[["libmagic1", "git"]],
        description="The Debian packages that the app needs on its servers, such as libraries and programs.",
    )
    dockerfile: Line | None = Field(
        default=None,
        examples=["Dockerfile"],
        description="The Dockerfile of the app. podman or docker builds the image on your computer, and the app runs "
        "in the image's files.",
    )
    image: Line | None = Field(
        default=None,
        examples=["shop:1.4"],
        description="The image of the app, instead of `dockerfile`. podman or docker on your computer must have the "
        "image, or be able to pull the image.",
    )
    target: Line | None = Field(
        default=None, examples=["production"], description="The stage of the Dockerfile that is built."
    )
    build_args: dict[Variable, Text] = Field(
        default_factory=dict, description="The values for the Dockerfile's `ARG` lines, by name."
    )
    build_secrets: tuple[Variable, ...] = Field(
        default=(),
        examples=[["NPM_TOKEN"]],
        description="The names of the secrets that the Dockerfile reads with `RUN --mount=type=secret,id=NAME`. Set "
        "each value with `colonnade secrets set`.",
    )
    entrypoint: Text | None = Field(
        default=None,
        description="The command that replaces the image's `ENTRYPOINT`. An empty text removes the entrypoint.",
    )
    env_files: tuple[Text, ...] = Field(
        default=(),
        examples=[[".env.production"]],
        description="The `.env` files that the image may have, relative to its `WORKDIR`. `deploy` refuses an image "
        "with any other such file.",
    )
    writable: tuple[Annotated[str, Field(pattern=IMAGE_PATH)], ...] = Field(
        default=(),
        examples=[["tmp", "storage/framework"]],
        description="The files and folders of the app, or of its image, that the app may change. Each worker and "
        "process has its own copy, and loses the changes at its next start.",
    )
    port: int | None = Field(
        default=None,
        ge=1,
        le=65535,
        examples=[3000],
        description="The port on which the app listens. You need the key only if the app does not read `$PORT`.",
    )
    host: Annotated[tuple[Host, ...], BeforeValidator(one_or_more, json_schema_input_type=Host | list[str])] = Field(
        default=(),
        description="The host names under which the app answers. Without the key, the app answers under the site's "
        "`domain`.",
    )
    custom_domains: (
        Annotated[str, shaped(CLOSED_PAGE, "a path below /, without a query", "/internal/domains")] | None
    ) = Field(
        default=None,
        examples=["/internal/domains"],
        description="The path of a page that lists your customers' domains as a JSON array. Visitors get 403 at that "
        "path.",
    )
    prefix: str = Field(
        default="/",
        pattern=PREFIX,
        examples=["/api"],
        description="The beginning of all URL paths that go to this app. The app gets the whole path, including the "
        "prefix.",
    )
    private: bool = Field(
        default=False,
        description="Whether only the site's other apps can reach this app. Those apps get the URL in the variable "
        "`NAME_PRIVATE_URL`.",
    )
    server: Literal["granian", "gunicorn", "uvicorn"] = Field(
        default="granian", description="The application server that runs `asgi` or `wsgi`."
    )
    static: str | None = Field(
        default=None,
        pattern=IMAGE_PATH,
        examples=["static"],
        description="The folder in the app whose files nginx serves.",
    )
    static_url: str | None = Field(
        default=None,
        pattern=URL_FOLDER,
        examples=["/assets/"],
        description="The URL path at which nginx serves the `static` folder. The default is `/static/` below the "
        "app's `prefix`.",
    )
    static_immutable: bool = Field(
        default=False,
        description="Whether every file in the `static` folder has a hash in its name, as a bundler writes them. "
        "Browsers then cache all these files for a year.",
    )
    build: Line | None = Field(
        default=None,
        examples=["npm run build"],
        description="The command that builds the app on your computer, in a copy of the app's folder. The files that "
        "the command writes become part of the release.",
    )
    collect: Line | None = Field(
        default=None,
        examples=["python manage.py collectstatic --noinput"],
        description="The command that runs once for each release on one app server, with the app's packages, in a "
        "writable copy of the app's folder. nginx serves what the command writes to `static`, if that key "
        "is set. All other files that the command writes in the copy become part of the release.",
    )
    health: str | None = Field(
        default=None,
        pattern=URL_PATH,
        description="The path of the health check, which must answer 2xx or 3xx. Without the key, the "
        "proxies request no page of the app, and a deploy checks the front page.",
    )
    metrics: Annotated[str, shaped(CLOSED_PAGE, "a path below /, without a query", "/metrics")] | None = Field(
        default=None,
        examples=["/metrics"],
        description="The path of the app's Prometheus metrics, which the monitors scrape from each worker. Visitors "
        "get 403 at that path.",
    )
    warm: Annotated[tuple[Page, ...], BeforeValidator(one_or_more, json_schema_input_type=str | list[str])] = Field(
        default=(),
        examples=["/", "/search?q=a"],
        description="The pages that are requested from each new worker before the worker gets visitors. The default "
        "is the app's `prefix`.",
    )
    migrate: Line | None = Field(
        default=None,
        description="The command that migrates the database. The command runs once for each release, before the "
        "release serves.",
    )
    maintenance: str | None = Field(
        default=None,
        pattern=FOLDER,
        examples=["maintenance.html"],
        description="The HTML file that visitors get during `colonnade maintenance on`.",
    )
    page_cache: bool = Field(
        default=False,
        description="Whether the load balancers cache the pages that the app marks with `Cache-Control: public` and a "
        "`max-age`, for requests without a cookie or a header that may be a credential.",
    )
    page_cache_ignore: IgnoredTable = Field(
        default_factory=IgnoredTable, description="The cookies and headers that keep no request from the page cache."
    )
    sticky: bool = Field(
        default=False,
        description="Whether a cookie keeps each visitor with one worker, as Socket.IO needs. A worker that is drained "
        "or lost gives its visitors up.",
    )
    timeout: int | None = Field(
        default=None,
        ge=1,
        le=3600,
        description="The seconds that the app may take to answer a request. Without the key, `timeout` in `[web]` "
        "applies.",
    )
    limit_requests: bool = Field(
        default=True,
        description="Whether the app is protected from overload and from pages that hang. Requests that the app has no "
        "room for wait, and get 503 if waiting is in vain. The workers' queries end when their visitor is gone or when "
        "they harm others.",
    )
    concurrency: int | None = Field(
        default=None,
        ge=1,
        le=10_000,
        examples=[8],
        description="The number of requests that one worker handles at once. For `wsgi` it sets the worker's threads. "
        "With `limit_requests`, the default for `wsgi` fits the app's connections and memory. Others have no limit.",
    )
    long_requests: tuple[Annotated[str, shaped(CLOSED_PAGE, "a path below /, without a query", "/poll")], ...] = Field(
        default=(),
        examples=[["/socket.io/"]],
        description="The beginnings of the paths whose requests `limit_requests` does not count. With the key, a "
        "`wsgi` worker gets 500 threads for such requests, in addition to its `concurrency`.",
    )
    max_body: BodySize | None = Field(
        default=None,
        examples=["200M"],
        description="The size of the largest request body. With the key, nginx also streams bodies to the app. "
        "Without the key, `max_body` in `[web]` applies.",
    )
    workers: int = Field(
        default=2,
        ge=1,
        le=64,
        description="The number of the app's workers on each app server. Workers answer the HTTP requests.",
    )
    memory: MemorySize | None = Field(
        default=None,
        examples=["512M"],
        description="The memory limit of each worker, process, job and command. The default is 80 % of the server's "
        "memory.",
    )
    tmp_size: MemorySize | None = Field(
        default=None,
        examples=["2G"],
        description="The size of each temporary folder (`/tmp`, `/var/tmp`, `/dev/shm`, `$HOME`) of a worker, "
        "process, job or command. The default is 25 % of the server's memory.",
    )
    drain: int = Field(
        default=30, ge=1, le=600, description="The seconds that a stopping worker has to finish in-flight requests."
    )
    start: int = Field(
        default=30, ge=1, le=600, description="The seconds that a new worker has to pass its first health check."
    )
    canary: int = Field(
        default=5,
        ge=0,
        le=3600,
        description="The seconds for which new workers on the first server must stay healthy before they get "
        "visitors. To judge a release by its visitors, use `watch`.",
    )
    watch: int = Field(
        default=30,
        ge=0,
        le=3600,
        description="The seconds for which a new release serves visitors on the first server, beside the old release. "
        "A release that fails clearly more often goes back. On a quiet site the deploy goes on sooner. 0 turns the "
        "watch off.",
    )
    migrate_limit: int = Field(
        default=600, ge=1, le=86400, description="The seconds after which a migration is stopped."
    )
    keep: int = Field(
        default=5, ge=2, le=100, description="The number of releases that the servers keep for rollbacks."
    )
    deploy_keys: tuple[PublicKey, ...] = Field(
        default=(),
        description="The public SSH keys that can deploy this app and roll the app back. Such a key can do nothing "
        "else.",
    )
    developers: dict[Annotated[str, Field(pattern=OPERATOR)], SshKey] = Field(
        default_factory=dict,
        description="The public SSH keys of the app's developers, by name. A developer can deploy, roll back and "
        "restart this app, read its logs, and run commands in it. A developer is not root, and has no other app.",
    )
    env: dict[Variable, Text] = Field(
        default_factory=dict,
        description="The environment variables of the app. A value can refer to a secret, or to a variable such as "
        "`${DATABASE_URL}`.",
    )
    secrets: tuple[Variable, ...] = Field(
        default=(),
        description="The names of the secrets that the app gets as environment variables. Set each value with "
        "`colonnade secrets set`.",
    )
    secret_key_length: Literal[32, 64] | None = Field(
        default=None,
        examples=[64],
        description="The number of characters in the app's `SECRET_KEY`. A key of 64 characters has only hex digits. "
        "A change of the length gives the app a new key. Without the key, the length in the secrets file applies: 64 "
        "in a new file.",
    )
    processes: dict[Annotated[str, Field(pattern=APP_NAME)], ProcessEntry] = Field(
        default_factory=dict,
        description="The background processes of the app, by name. A process runs all the time, and serves no HTTP.",
    )
    restart_after_failover: bool = Field(
        default=True,
        description="Whether the app's processes restart gracefully after a change of the primary of PostgreSQL or "
        "Valkey has cut their connections. Many programs do not connect again by themselves.",
    )
    jobs: dict[Annotated[str, Field(pattern=APP_NAME)], JobTable] = Field(
        default_factory=dict,
        description="The scheduled jobs of the app, by name. At each scheduled time, a job runs once in the whole "
        "site.",
    )
    database: DatabaseTable = Field(
        default_factory=DatabaseTable, description="The settings of the app's PostgreSQL database."
    )
    cache: CacheTable = Field(
        default_factory=CacheTable, description="The settings of the app's cache (Valkey) that differ from `[cache]`."
    )
    uploads: UploadsEntry | None = Field(
        default=None,
        examples=["media"],
        description="The folder for files that visitors upload. All app servers see the same files, and deploys keep "
        "the files.",
    )
    disk: DiskEntry | None = Field(
        default=None,
        examples=["data"],
        description="The folder in which a private app with one worker keeps data on one server. The disk is neither "
        "replicated nor backed up.",
    )
    servers: ServerNames | None = Field(
        default=None, examples=[["w1"]], description="The one app server that has the app's `disk`, and runs the app."
    )
    drill: DrillTable = Field(default_factory=DrillTable, description="The pages of the app that drills request.")

    @property
    def static_at(self) -> str:
        return self.static_url or f"{self.prefix.rstrip('/')}/static/"
