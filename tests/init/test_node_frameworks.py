"""Next.js, SvelteKit and Vite without a Dockerfile, their variables for the build, and the keys for several workers."""

import json

import pytest

from colonnade.init.stacks.build_variables import build_variable_notes
from colonnade.spec import load
from tests.init.projects import NODE, flask, initialised, write


def package(scripts, *packages):
    return {"package.json": json.dumps({"scripts": scripts, "dependencies": dict.fromkeys(packages, "1")})}


def sveltekit(adapter, options=""):
    config = f"import adapter from '@sveltejs/adapter-{adapter}';\nexport default {{kit: {{ {options} }}}};"
    return package({"build": "vite build"}, "@sveltejs/kit") | {"svelte.config.js": config}


NEXT = package({"build": "next build", "start": "next start"}, "next")
VITE = package({"build": "tsc -b && vite build", "preview": "vite preview"}, "vite") | {"index.html": ""}
SERVE = '["serve", "--single", "--no-clipboard", "--no-request-logging", "{}"]'
PROJECTS = {
    "Next.js": (NEXT, ".next/static", "/_next/static/", '["next", "start"]'),
    "Next.js below a path": (
        NEXT | {"next.config.mjs": "export default {\n// distDir: 'old',\ndistDir: 'made', basePath: '/shop'}"},
        *("made/static", "/shop/_next/static/", '["next", "start"]'),
    ),
    "Next.js, exported": (
        NEXT | {"next.config.ts": 'export default {output: "export"}'},
        *("out/_next/static", "/_next/static/", SERVE.format("out").replace('"--single", ', "")),
    ),
    "SvelteKit": (sveltekit("auto"), "build/client/_app/immutable", "/_app/immutable/", '["node", "build"]'),
    "SvelteKit for Node.js": (
        sveltekit("node", "adapter: adapter({out: 'server'})"),
        *("server/client/_app/immutable", "/_app/immutable/", '["node", "server"]'),
    ),
    "SvelteKit, exported": (
        sveltekit("static"),
        *("build/_app/immutable", "/_app/immutable/", SERVE.format("build").replace('"--single", ', "")),
    ),
    "Vite": (VITE, "dist/assets", "/assets/", SERVE.format("dist")),
    "Vite, whose start is for development": (
        VITE | package({"build": "vite build", "start": "vite --open"}),
        *("dist/assets", "/assets/", SERVE.format("dist")),
    ),
}


def dockerfile(folder):
    return (folder / "Dockerfile").read_text().splitlines()


def warnings(folder):
    return [note.text for note in build_variable_notes(load(folder / "colonnade.toml").site.apps[0])]


@pytest.mark.parametrize("name", PROJECTS)
def test_a_framework_starts_and_nginx_serves_its_hashed_files(tmp_path, name):
    files, folder, url, command = PROJECTS[name]
    result = initialised(tmp_path, files)
    assert (result.app["static"], result.app["static_url"], result.app["static_immutable"]) == (folder, url, True)
    assert dockerfile(tmp_path)[-1] == f"CMD {command}"
    assert len(result.spec["servers"]["all"]) == 3


def test_files_without_a_hash_are_not_kept_for_a_year(tmp_path):
    app = initialised(tmp_path, VITE | {"public/assets/logo.svg": ""}).app
    assert app["static"] == "dist/assets" and "static_immutable" not in app


def test_an_own_server_may_have_the_files_of_vite_elsewhere(tmp_path):
    app = initialised(tmp_path, VITE | package({"build": "vite build", "start": "node web.js"})).app
    assert "static" not in app
    assert dockerfile(tmp_path)[-1] == 'CMD ["node", "web.js"]'


def test_another_tool_may_write_the_files_of_next_elsewhere(tmp_path):
    assert "static" not in initialised(tmp_path, package({"build": "nx build", "start": "nx start"}, "next")).app


def test_an_adapter_for_one_provider_is_a_question(tmp_path):
    assert initialised(tmp_path / "vercel", sveltekit("vercel")).risks == {"@sveltejs/adapter-vercel": "failure"}
    assert initialised(tmp_path / "auto", sveltekit("auto")).risks == {}


def test_next_gets_one_key_for_all_builds_and_a_question_about_its_cache(tmp_path):
    result = initialised(tmp_path / "new", NEXT)
    assert result.app["build_secrets"] == ["SERVER_ACTIONS_SECRET"]
    assert result.risks == {"cache of Next.js": "failure", "Server Actions": "failure"}
    assert "docs/recipes/frameworks/nextjs.md" in result.text
    with_handler = NEXT | {"next.config.js": "module.exports = {cacheHandler: require.resolve('./cache.js')}"}
    assert "cache of Next.js" not in initialised(tmp_path / "shared", with_handler).risks


@pytest.mark.parametrize(
    ("line", "static", "is_asked"),
    [
        ("COPY --from=builder --chown=node:node /app/.next/static ./.next/static", ".next/static", True),
        ("COPY --from=builder /app/web/.next/static ./web/.next/static", None, True),
        ("ARG NEXT_SERVER_ACTIONS_ENCRYPTION_KEY", None, False),
    ],
)
def test_next_with_its_own_dockerfile(tmp_path, line, static, is_asked):
    result = initialised(tmp_path, NEXT | {"Dockerfile": f"FROM node\n{line}\nCMD node server.js"})
    assert (result.app.get("static"), "Server Actions" in result.risks) == (static, is_asked)
    assert "build_secrets" not in result.app


def test_each_variable_of_the_bundler_reaches_the_build_or_is_a_question(tmp_path):
    declared = {"NEXT_PUBLIC_STRIPE_KEY": "pk_1", "NEXT_PUBLIC_API": "https://api.shop.test", "COLOUR": "red"}
    files = {
        "app.json": json.dumps({"env": declared}),
        ".env.production": "NEXT_PUBLIC_TITLE=Shop\nNEXT_PUBLIC_STRIPE_KEY=pk_2\nPAGES=9\n",
        ".env.example": "NEXT_PUBLIC_SITE_URL=http://localhost:3000\nNEXT_PUBLIC_DATABASE_URL=postgres://db/shop\n",
        "app/page.tsx": "const flag = process.env.NEXT_PUBLIC_FLAG, title = process.env.NEXT_PUBLIC_TITLE;",
    }
    result = initialised(tmp_path, NEXT | files)
    assert result.app["build_args"] == {"NEXT_PUBLIC_STRIPE_KEY": "pk_1", "NEXT_PUBLIC_TITLE": "Shop"}
    assert result.app["env"] == {"COLOUR": "red", "PAGES": "9"}
    asked = {name.removeprefix("NEXT_PUBLIC_"): risk for name, risk in result.risks.items() if "PUBLIC" in name}
    assert asked == {"API": "exposure", "SITE_URL": "failure", "DATABASE_URL": "failure", "FLAG": "failure"}
    assert 'in [apps.web.build_args]: NEXT_PUBLIC_API = "https://api.shop.test"' in result.text
    before_build = "\n".join(dockerfile(tmp_path)).partition("npm run build")[0].splitlines()
    assert {f"ARG NEXT_PUBLIC_{name}" for name in (*asked, "STRIPE_KEY", "TITLE")} <= set(before_build)
    assert warnings(tmp_path) == []


def test_of_an_ignored_file_for_production_only_the_names_are_read(tmp_path):
    result = initialised(tmp_path, VITE | {".gitignore": ".env*", ".env.production": "VITE_MAP=hush\n"})
    assert result.risks == {"VITE_MAP": "failure"}
    assert "hush" not in result.text + (tmp_path / "Dockerfile").read_text()


def test_sveltekit_has_its_own_prefix(tmp_path):
    page = {"src/routes/+page.svelte": "import { PUBLIC_A, PUBLIC_B } from '$env/static/public';"}
    assert initialised(tmp_path / "kit", sveltekit("auto") | page).risks.keys() == {"PUBLIC_A", "PUBLIC_B"}
    other = initialised(tmp_path / "next", NEXT | {"app.json": '{"env": {"PUBLIC_A": "1"}}'})
    assert other.app["env"] == {"PUBLIC_A": "1"}


def test_an_own_dockerfile_gets_the_arguments_that_it_declares(tmp_path):
    files = {"Dockerfile": "FROM node\nARG VITE_A\nCMD serve", "fly.toml": 'env = {VITE_A = "1", VITE_B = "2"}'}
    app = initialised(tmp_path, files).app
    assert (app["build_args"], app["env"]) == ({"VITE_A": "1"}, {"VITE_A": "1", "VITE_B": "2"})
    assert [text.split()[1] for text in warnings(tmp_path)] == ["VITE_B"]


IMAGE = 'dockerfile = "Dockerfile"\n'
ARGUMENT, VALUE = "write `ARG VITE_A`", "set its value in [apps.web.build_args]"


@pytest.mark.parametrize(
    ("keys", "lines", "cures"),
    [
        (f'{IMAGE}env.VITE_A = "1"', "FROM node", [VALUE, ARGUMENT]),
        (f'{IMAGE}secrets = ["VITE_A"]', "FROM node\nARG VITE_A", [VALUE]),
        (f'{IMAGE}env.VITE_A = "1"\nbuild_args.VITE_A = "2"', "FROM node\nARG VITE_A", [VALUE]),
        (f'{IMAGE}build_args.VITE_A = "1"', "ARG VITE_A\nFROM node", [ARGUMENT]),
        (f'{IMAGE}build_args.VITE_A = "1"', "FROM node\nARG VITE_A=0", []),
        (f'{IMAGE}secrets = ["VITE_A"]\nbuild_secrets = ["VITE_A"]', "FROM node", []),
        ('image = "shop:1"\nenv.VITE_A = "1"', "", []),
        ('command = "serve"\nbuild = "npm run build"\nenv.VITE_A = "1"', "", ["set it in build"]),
        ('command = "serve"\nbuild = "VITE_A=1 npm run build"\nenv.VITE_A = "1"', "", []),
    ],
)
def test_check_warns_of_a_variable_that_the_build_lacks(tmp_path, keys, lines, cures):
    site = 'name = "shop"\ndomain = "shop.example.com"\nservers.all = { a = "203.0.113.2" }\n[apps.web]\npath = "."\n'
    write(tmp_path, {"colonnade.toml": site + keys, "Dockerfile": lines, ".env.gpg": "\0\1" * 2_000_000})
    said = "".join(warnings(tmp_path))
    assert [cure for cure in (VALUE, ARGUMENT, "set it in build") if cure in said] == cures
    assert bool(said) == bool(cures)


@pytest.mark.parametrize(
    ("stated", "folder", "url"),
    [
        ("/rails/public/assets", "/rails/public/assets", "/assets/"),
        ("/rails/public/vite/assets/:ro", "/rails/public/vite/assets", "/vite/assets/"),
        ("/app/.next/static", "/app/.next/static", "/_next/static/"),
        ("/app/public", None, None),
    ],
)
def test_the_asset_path_of_kamal(tmp_path, stated, folder, url):
    result = initialised(tmp_path, NODE | {"config/deploy.yml": f"asset_path: {stated}"})
    assert (result.app.get("static"), result.app.get("static_url")) == (folder, url)
    assert result.state("asset_path") == ("used" if folder else "open")


@pytest.mark.parametrize(
    ("files", "is_sticky"),
    [
        (NODE | package({}, "socket.io"), True),
        (NODE | package({}, "sockjs"), True),
        (flask("flask\nFlask-SocketIO==5.5"), True),
        (NODE | package({}, "socket.io-client", "sockjs-client", "ws"), False),
    ],
)
def test_a_session_that_lives_in_a_worker_needs_sticky(tmp_path, files, is_sticky):
    assert initialised(tmp_path, files).app.get("sticky", False) is is_sticky


def test_the_crons_of_vercel_are_a_question(tmp_path):
    crons = json.dumps({"crons": [{"path": "/api/tidy", "schedule": "0 3 * * *"}]})
    assert initialised(tmp_path / "crons", VITE | {"vercel.json": crons}).risks == {"vercel.json": "failure"}
    assert initialised(tmp_path / "none", VITE | {"vercel.json": "{}"}).state("vercel.json") == "left out"
