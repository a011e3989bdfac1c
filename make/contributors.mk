# The targets for contributors (CONTRIBUTING.md). The Makefile includes this file.

.PHONY: test-all test-slow test-long test-containers test-web test-rest test-nightly test-newest mutants reach \
	explore nightly bench soak rough check-web schemas docs lock

##@ Further tests

test-all: $(VENV)/.dev ## run test-slow, test-long, test-containers and test-nightly
	$(MAKE) test-slow
	$(MAKE) test-long
	$(MAKE) test-containers
	$(MAKE) test-nightly

test-slow: $(VENV)/.dev ## run the tests that are slow or start real processes, but are not long
	$(BIN)/python -m pytest -m '(slow or system) and not long' $(PARALLEL) $(PYTEST_ARGS)

test-long: $(VENV)/.dev ## run the long tests without containers: kill -9, long runs, the web client
	$(BIN)/python -m pytest -m '($(LONG)) and not nightly' --ignore=tests/deploy $(PARALLEL) $(PYTEST_ARGS)

LONG ?= long

# One worker for the containers, and one for the chart, which needs none.
test-containers: WORKERS = 2
test-containers: $(VENV)/.dev ## run the tests of the image, the compose files and the Helm chart; needs Docker
	$(BIN)/python -m pytest -m '$(NOT_QUICK)' tests/deploy $(PARALLEL) $(PYTEST_ARGS)

# CI divides the slow and long tests by their paths, so that each is in one of test-containers, test-web and test-rest.
NOT_QUICK := (slow or system or long) and not nightly
# where Chromium loads pages from a server
WEB_TESTS := tests/nodes/web tests/nodes/api/test_docs_page.py

test-web: $(VENV)/.dev ## run the slow and long tests of the web client
	$(BIN)/python -m pytest -m '$(NOT_QUICK)' $(WEB_TESTS) $(PARALLEL) $(PYTEST_ARGS)

test-rest: $(VENV)/.dev ## run the slow and long tests that test-web and test-containers leave out
	$(BIN)/python -m pytest -m '$(NOT_QUICK)' $(addprefix --ignore=,tests/deploy $(WEB_TESTS)) -o tmp_path_retention_policy=failed $(PARALLEL) $(PYTEST_ARGS)

test-nightly: $(VENV)/.dev ## run the load tests and further seeds that CI leaves out; some need Docker
	$(BIN)/python -m pytest -m nightly --ignore=tests/deploy $(PARALLEL) $(PYTEST_ARGS)
	$(BIN)/python -m pytest -m nightly tests/deploy $(PYTEST_ARGS)

test-newest: $(VENV)/.dev ## run the quick tests with the newest allowed versions; deprecations are errors
	$(BIN)/python -m venv --clear --without-pip $(NEWEST)
	$(UV) pip install --quiet --python $(NEWEST)/bin/python -e '.[test]'
	$(UV) pip install --quiet --python $(NEWEST)/bin/python --upgrade -e .
	$(NEWEST)/bin/python -m pytest -m 'not (long or slow or system)' -W error::DeprecationWarning --ignore tests/repository/test_warning_filters.py $(PARALLEL) $(PYTEST_ARGS)

# The second installation raises what only the tests' own tools hold back, because users of a wheel get those versions.
NEWEST := build/newest

mutants: $(VENV)/.dev ## list the guards (all, or in MUTANTS=PATH) whose removal fails no test
	$(BIN)/python -m tests.mutants $(MUTANTS)

reach: $(VENV)/.dev ## list the core's branches and audit rules that 200 seeds (or SEEDS=A..B) miss
	$(BIN)/python -m tests.checks.reach $(or $(SEEDS),1..200)

##@ Explorations and long runs

# Explorations run so many seeds that were never run before, or the range SEEDS=A..B.
SEED_COUNT ?= 2000
# 'make nightly' plays as many seeds twice, but at most 200, to show that a seed always gives the same run.
TWICE_COUNT = $(shell echo $$(( $(SEED_COUNT) < 200 ? $(SEED_COUNT) : 200 )))
SEED_OPTION = $(if $(SEEDS),--seeds $(SEEDS),--new-seeds $(SEED_COUNT))

explore: $(VENV)/.run ## run 2,000 new seeds with random faults (or SEED_COUNT=N, or SEEDS=A..B)
	$(BIN)/recarga explore scenarios/exploration.yaml $(SEED_OPTION)

# The run of ten containers needs Docker, and the run of 50 real nodes needs RabbitMQ.
nightly: $(VENV)/.dev ## run test-nightly, test-newest, mutants and the runs in .ci/nightly
	$(MAKE) test-nightly
	$(MAKE) test-newest
	$(MAKE) mutants
	BIN=$(BIN) TWICE_COUNT=$(TWICE_COUNT) .ci/nightly $(SEED_OPTION)

bench: $(VENV)/.dev ## run all benchmarks (bench/README.md)
	$(BIN)/python -m bench --install

soak: $(VENV)/.dev ## kill a node 200 times (kill -9) under load
	RECARGA_KILL_CYCLES=200 $(BIN)/python -m pytest -q -s tests/sim/runs/test_kill_cycles.py

rough: $(VENV)/.run ## break broker, nodes and links under load; needs Linux, root, iproute2, Mosquitto
	$(BIN)/recarga run scenarios/rough_day_live.yaml --mode local --broker mosquitto

##@ Scripts, documents and versions

check-web: node_modules/.package-lock.json ## check the format, lint rules and types of browser scripts; needs Node.js 26
	node_modules/.bin/biome ci --error-on-warnings
	node_modules/.bin/tsc

node_modules/.package-lock.json: package-lock.json
	npm ci --silent --no-audit --no-fund

# This is the half of 'make check' that compares the generated documents with their sources.
.check-documents:
	$(BIN)/python -P -m sim.scenario.keys.json_schema | diff -u scenarios/scenario.schema.json - || (echo "run: make schemas" >&2; exit 1)
	$(BIN)/python -P -m sim.scenario.keys.reference_page | diff -u docs/reference/scenario_keys.md - || (echo "run: make schemas" >&2; exit 1)
	$(BIN)/python -P -m sim.report.json_schema | diff -u docs/report.schema.json - || (echo "run: make schemas" >&2; exit 1)
	$(BIN)/python -P -m nodes.runtime.api_documents.openapi | diff -q docs/openapi.json - || (echo "run: make schemas" >&2; exit 1)
	$(BIN)/python -P -m nodes.runtime.api_documents.asyncapi | diff -u docs/asyncapi.json - || (echo "run: make schemas" >&2; exit 1)
	$(BIN)/python -P -m nodes.store.sqlite.schema | diff -u nodes/store/sqlite/schema.sql - || (echo "run: make schemas" >&2; exit 1)
	$(BIN)/python -P -m nodes.runtime.api_documents.problems_page | diff -u docs/reference/errors.md - || (echo "run: make schemas" >&2; exit 1)
	$(BIN)/python -m docs._tools.reference --check

schemas: $(VENV)/.dev ## write the generated documents: schemas, OpenAPI, AsyncAPI and the reference
	$(BIN)/python -P -m sim.scenario.keys.json_schema > scenarios/scenario.schema.json
	$(BIN)/python -P -m sim.scenario.keys.reference_page > docs/reference/scenario_keys.md
	$(BIN)/python -P -m sim.report.json_schema > docs/report.schema.json
	$(BIN)/python -P -m nodes.runtime.api_documents.openapi > docs/openapi.json
	$(BIN)/python -P -m nodes.runtime.api_documents.asyncapi > docs/asyncapi.json
	$(BIN)/python -P -m nodes.store.sqlite.schema > nodes/store/sqlite/schema.sql
	$(BIN)/python -P -m nodes.runtime.api_documents.problems_page > docs/reference/errors.md
	$(BIN)/python -m docs._tools.reference

docs: $(VENV)/.docs ## build the manual as a site in build/site; a broken link is an error
	$(BIN)/python -m docs._tools.site

# The files in docker/ only add hashes to the versions in requirements.lock.
lock: $(VENV)/bin/python ## update the versions in requirements.lock, and their hashes for the image
	$(COMPILE) --python-version $(PYTHON_VERSION) --fork-strategy fewest --all-extras pyproject.toml docker/*.in -o $(LOCK)
	$(HASH) $(patsubst %,--extra %,$(IMAGE_EXTRAS)) pyproject.toml -o docker/requirements.lock
	$(HASH) docker/requirements-build.in -o docker/requirements-build.lock
	$(HASH) docker/requirements-pip.in -o docker/requirements-pip.lock

COMPILE = $(UV) pip compile --quiet --universal --no-header --no-annotate --upgrade
HASH = $(COMPILE) --python-version $(PYTHON_VERSION) --generate-hashes --constraint $(LOCK)
IMAGE_EXTRAS := otel client postgres ocmf
