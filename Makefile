# Each target makes what it needs on a fresh Debian 12 or 13 machine; afterwards the command is .venv/bin/colonnade.
BIN := .venv/bin
DEMO := examples/guestbook/colonnade.toml
DOCS_VENV := build/docs/venv
SCRIPTS := $(shell grep -l '^#!.venv.bin.python' scripts/*)

# Without compiled files each test process would compile everything again: 10 s each.
unexport PYTHONDONTWRITEBYTECODE

.PHONY: help demo demo-down check check-changed test test-area test-oldest test-long test-all which-area golden docs pictures lock setup setup-lab setup-test unit linters types lint format imports

help: ## show this list
	@sed -nE 's/^([a-z-]+):.*## (.*)/  make \1\t\2/p' Makefile | expand -t 24

demo: setup-lab ## the guestbook on ten machines of this computer, in a few minutes (calls sudo)
	@scripts/demo $(DEMO)

demo-down: setup-lab ## take the demo's machines away again (calls sudo)
	@$(BIN)/colonnade lab down -f $(DEMO)

check: setup ## linters, types and quick tests, in a few minutes
	@$(MAKE) --no-print-directory --jobs=2 --keep-going --output-sync=target unit types lint format imports

check-changed: setup ## what your changes touch: ruff, and the tests closest to them, in ten seconds
	@scripts/check-changed

test: setup ## the gate: check, and three servers in the lab; without sudo, only check
	@scripts/test gate

test-area: setup ## areas of tests/areas.py, such as AREA=backups (calls sudo)
	@scripts/test areas $(or $(AREA),"")

test-oldest: setup ## the areas whose last pass is oldest, for MINUTES=60, from a copy of HEAD (calls sudo)
	@scripts/test oldest $(or $(MINUTES),60) $(AREA)

test-long: setup ## all areas, for hours (calls sudo)
	@scripts/test areas

test-all: test test-long ## the gate, then all areas (calls sudo)

which-area: setup ## the areas that CI runs for HEAD, or for COMMIT=…
	@scripts/test which $(COMMIT)

golden: setup ## write the generated docs and the golden files anew; read their diff before you commit them
	@$(BIN)/python scripts/reference
	@$(BIN)/python scripts/golden

docs: setup $(DOCS_VENV)/bin/zensical ## the manual as a web site with search, in build/docs/site
	@scripts/docs $(DOCS_VENV)/bin/zensical

# The generator has a venv of its own, so that nobody else has to install it.
$(DOCS_VENV)/bin/zensical: docs/site/requirements.lock | setup
	@$(BIN)/python -m venv --clear $(DOCS_VENV)
	@$(DOCS_VENV)/bin/pip --disable-pip-version-check -q -q install --require-hashes -r $<

pictures: setup-test ## take docs/pictures from a running `make demo`: terminal, dashboard, a drill's report (root)
	@scripts/architecture $(DEMO)
	@scripts/pictures $(DEMO)

lock: setup ## renew the pins in requirements.lock and docs/site/requirements.lock
	@scripts/lock
	@scripts/lock docs

setup:
	@scripts/setup

setup-lab:
	@scripts/setup lab

setup-test:
	@scripts/setup lab tests

unit:
	@$(BIN)/pytest -m "not lab and not browser and not long and not slow" -n auto --maxprocesses 8 --dist worksteal \
		--junitxml=build/test-times/quick.xml

linters: types lint format imports

types:
	@$(BIN)/mypy --scripts-are-modules src $(SCRIPTS)

lint:
	@$(BIN)/ruff check --quiet . $(SCRIPTS)
	@$(BIN)/shellcheck --severity=warning $(shell find src -name '*.sh') scripts/setup scripts/lock scripts/test-as-root
	@$(BIN)/sqlfluff lint $(shell find src -name '*.sql')
	@$(BIN)/python scripts/reference --check

format:
	@$(BIN)/ruff format --check --quiet . $(SCRIPTS)

imports:
	@$(BIN)/lint-imports --no-logo
