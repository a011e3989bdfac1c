# Every target creates .venv if it is missing. The only requirement is Python 3.11 to 3.14.
PYTHON ?= python3
VENV := .venv
BIN := $(VENV)/bin
# The versions that were tested, for Python 3.11 to 3.14 on Linux and macOS.
LOCK := requirements.lock
SCENARIO ?= scenarios/match_night.yaml
# Another scenario may be one that can have no control run.
RUN_ARGS ?= $(if $(filter file,$(origin SCENARIO)),--control)
PYTEST_ARGS ?=
# The tests start hundreds of processes; with bytecode files, each module is compiled only once.
unexport PYTHONDONTWRITEBYTECODE
# Explorations run so many seeds that were never run before, or the range SEEDS=A..B.
SEED_COUNT ?= 2000
# 'make nightly' plays as many seeds twice, but at most 200, to show that a seed always gives the same run.
TWICE_COUNT = $(shell echo $$(( $(SEED_COUNT) < 200 ? $(SEED_COUNT) : 200 )))
SEED_OPTION = $(if $(SEEDS),--seeds $(SEEDS),--new-seeds $(SEED_COUNT))

# Docker Compose 2, or 1 if that is missing
COMPOSE ?= $(shell docker compose version >/dev/null 2>&1 && echo docker compose || echo docker-compose)
TRIO = $(COMPOSE) -p $(TRIO_PROJECT) -f docker/compose.trio.yaml
TRIO_PROJECT ?= recarga-trio
export RECARGA_REVISION ?= $(shell git rev-parse HEAD 2>/dev/null || echo unknown)
# A checksum of the files that the image is built from. The image has it as a label.
SOURCES = $(shell find nodes sim recarga scenarios pyproject.toml docker/Dockerfile docker/*.lock -type f ! -path '*/__pycache__/*' \
	-exec cksum {} + | LC_ALL=C sort | cksum | tr ' ' -)
BUILD_IMAGE = RECARGA_SOURCES=$(SOURCES) $(TRIO) build keeper
# The containers run as other users, from whom a umask such as 027 hides the files that they mount. None of these has a secret.
SHARE_MOUNTS = find data data/server[123].yaml -prune ! -perm -004 -exec chmod a+rX {} + \
	&& find docker/mosquitto docker/monitoring docker/haproxy docker/rabbitmq ! -perm -004 -exec chmod a+rX {} +
INTERACTIVE = $(TRIO) run --rm --service-ports --use-aliases

.PHONY: run network explore nightly test test-all test-slow test-long test-containers test-web test-rest test-nightly test-lowest test-newest \
	mutants reach check check-web bench soak rough schemas docs lock clean help \
	image build-client build-server build sbom run-client run-server1 run-server2 run-server3 run-servers up up-build token invite down

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z0-9 -]+:.*## / {split($$1, names, " "); for (i = 1; i in names; i++) printf "%-17s%s\n", names[i], $$2}' $(MAKEFILE_LIST)

run: $(VENV)/.run ## run scenarios/match_night.yaml with a control run (or SCENARIO=... without), audit it and write a report
	@echo "The command is $(BIN)/recarga: $(BIN)/recarga --help lists what it can do."
	$(BIN)/recarga run $(SCENARIO) $(RUN_ARGS)

network: $(VENV)/.run ## run three nodes and a broker on this machine, without Docker, until Ctrl-C
	$(BIN)/recarga up

# The number of workers follows the cores and the memory (tests/workers.py). The folder of a test that has passed is
# removed at once, or each run would write over a gigabyte to the disk.
test: WORKERS = auto
test: UNLOCKED_FILTERS = $$(test ! -e $(UNLOCKED) || echo -W default::DeprecationWarning -W default::FutureWarning)
test: $(VENV)/.dev ## run the quick tests
	$(BIN)/python -m pytest -m 'not (long or slow or system)' -o tmp_path_retention_policy=failed $(UNLOCKED_FILTERS) $(PARALLEL) $(PYTEST_ARGS)

test-all: $(VENV)/.dev ## run the tests that 'make test' leaves out: 'make test-slow', 'make test-long', 'make test-containers', 'make test-nightly'
	$(MAKE) test-slow
	$(MAKE) test-long
	$(MAKE) test-containers
	$(MAKE) test-nightly

test-slow: $(VENV)/.dev ## run the tests that are too expensive for 'make test', or start real processes, but are not long
	$(BIN)/python -m pytest -m '(slow or system) and not long' $(PARALLEL) $(PYTEST_ARGS)

test-long: $(VENV)/.dev ## run the long tests without containers: cycles of kill -9, long runs, the web client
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

test-rest: $(VENV)/.dev ## run the slow and long tests that are in neither 'make test-web' nor 'make test-containers'
	$(BIN)/python -m pytest -m '$(NOT_QUICK)' $(addprefix --ignore=,tests/deploy $(WEB_TESTS)) -o tmp_path_retention_policy=failed $(PARALLEL) $(PYTEST_ARGS)

test-nightly: $(VENV)/.dev ## run the tests that CI leaves out: load tests, further seeds and further cases; some need Docker
	$(BIN)/python -m pytest -m nightly --ignore=tests/deploy $(PARALLEL) $(PYTEST_ARGS)
	$(BIN)/python -m pytest -m nightly tests/deploy $(PYTEST_ARGS)

test-lowest: $(VENV)/.dev ## run some tests with the lowest versions of all dependencies that pyproject.toml allows
	$(LOWEST_PYTHON) -m venv --clear --without-pip $(LOWEST)
	$(UV) pip install --quiet --python $(LOWEST)/bin/python --resolution lowest-direct -e '.[test]'
	RECARGA_OTHER_PYTHON=$(BIN)/python $(LOWEST)/bin/python -m pytest -m 'not long' -W ignore::DeprecationWarning $(PARALLEL) $(LOWEST_TESTS) $(PYTEST_ARGS)

test-newest: $(VENV)/.dev ## run the quick tests with the newest versions that pyproject.toml allows; all deprecations are errors
	$(NEWEST_PYTHON) -m venv --clear --without-pip $(NEWEST)
	$(UV) pip install --quiet --python $(NEWEST)/bin/python -e '.[test]'
	$(UV) pip install --quiet --python $(NEWEST)/bin/python --upgrade -e .
	$(NEWEST)/bin/python -m pytest -m 'not (long or slow or system)' -W error::DeprecationWarning --ignore tests/test_warning_filters.py $(PARALLEL) $(PYTEST_ARGS)

# The second installation raises what only the tests' own tools hold back, because users of a wheel get those versions.
NEWEST := build/newest
NEWEST_PYTHON ?= $(BIN)/python
LOWEST := build/lowest
LOWEST_PYTHON ?= $(BIN)/python
# A later Python, if there is one; those of pyenv are not on the path.
LATER_PYTHON = $(shell for python in python3.14 python3.13 python3.12 "$$(pyenv root 2>/dev/null)"/versions/3.1[2-4].*/bin/python $(PYTHON); \
	do "$$python" -c "" 2>/dev/null && echo "$$python" && break; done)
# at least one file for each dependency
LOWEST_TESTS := tests/test_private_members.py $(addprefix tests/nodes/, api/test_points_and_sessions.py auth/test_keys.py \
	auth/test_tokens.py clients/terminal/test_app.py::test_the_application_is_translated_to_portuguese contracts/test_bus_contract.py \
	contracts/test_store_contract.py stations/test_gateway_16.py stations/test_keepalive.py ocpp/test_wire.py \
	sites/test_optimum.py runtime/test_traces.py store/test_migrations.py test_metrics.py) \
	$(addprefix tests/sim/, cli/test_run.py cli/test_show_workbooks.py cli/test_sweep_dask.py queueing/test_ciw.py report/test_tables.py \
	runs/test_virtual_run.py scenario/test_load.py) tests/recarga/test_frames.py tests/test_notebook.py

# The other tests wait half of the time, so four workers use two cores. The tests of a file share expensive fixtures, so they run in
# one worker. Tests of containers run one by one, because they use fixed ports; and never beside WEB_TESTS, because new
# network interfaces make Chromium abort requests.
WORKERS ?= 4
PARALLEL = -n $(WORKERS) --dist loadgroup --no-loadscope-reorder

mutants: $(VENV)/.dev ## remove guards one at a time (or those in MUTANTS=path), and list those that no quick test misses
	$(BIN)/python -m tests.mutants $(MUTANTS)

reach: $(VENV)/.dev ## list the branches of the nodes' core and the rules of the audit that 200 seeds of the explorations (or SEEDS=A..B) don't reach
	$(BIN)/python -m tests.reach $(or $(SEEDS),1..200)

check: $(VENV)/.dev ## run ruff, mypy and the import rules; look for outdated generated documents and known vulnerabilities
	@$(MAKE) --no-print-directory -j2 .check-code .check-documents

check-web: node_modules/.package-lock.json ## check the format, lint rules and types of the browser's scripts; needs Node.js
	node_modules/.bin/biome ci --error-on-warnings
	node_modules/.bin/tsc

node_modules/.package-lock.json: package-lock.json
	npm ci --silent --no-audit --no-fund

.check-code:
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .
	$(BIN)/python -m tests.assignments
	$(BIN)/python -m tests.unsupervised_tasks
	$(BIN)/mypy
	$(BIN)/lint-imports --config .importlinter
	$(BIN)/python -m tests.vulnerabilities

.check-documents:
	$(BIN)/python -P -m sim.scenario.json_schema | diff -u scenarios/scenario.schema.json - || (echo "run: make schemas" >&2; exit 1)
	$(BIN)/python -P -m sim.scenario.reference_page | diff -u docs/reference/scenario_keys.md - || (echo "run: make schemas" >&2; exit 1)
	$(BIN)/python -P -m sim.report.json_schema | diff -u docs/report.schema.json - || (echo "run: make schemas" >&2; exit 1)
	$(BIN)/python -P -m nodes.api_documents.openapi | diff -q docs/openapi.json - || (echo "run: make schemas" >&2; exit 1)
	$(BIN)/python -P -m nodes.api_documents.asyncapi | diff -u docs/asyncapi.json - || (echo "run: make schemas" >&2; exit 1)
	$(BIN)/python -P -m nodes.store.sqlite.schema | diff -u nodes/store/sqlite/schema.sql - || (echo "run: make schemas" >&2; exit 1)
	$(BIN)/python -P -m nodes.api_documents.problems_page | diff -u docs/reference/errors.md - || (echo "run: make schemas" >&2; exit 1)
	$(BIN)/python -m docs._tools.reference --check

schemas: $(VENV)/.dev ## write the generated documents: JSON and SQL schemas, OpenAPI, AsyncAPI, the reference in docs
	$(BIN)/python -P -m sim.scenario.json_schema > scenarios/scenario.schema.json
	$(BIN)/python -P -m sim.scenario.reference_page > docs/reference/scenario_keys.md
	$(BIN)/python -P -m sim.report.json_schema > docs/report.schema.json
	$(BIN)/python -P -m nodes.api_documents.openapi > docs/openapi.json
	$(BIN)/python -P -m nodes.api_documents.asyncapi > docs/asyncapi.json
	$(BIN)/python -P -m nodes.store.sqlite.schema > nodes/store/sqlite/schema.sql
	$(BIN)/python -P -m nodes.api_documents.problems_page > docs/reference/errors.md
	$(BIN)/python -m docs._tools.reference

docs: $(VENV)/.docs ## build the manual as a site with search, in build/site; a broken link is an error
	$(BIN)/python -m docs._tools.site

explore: $(VENV)/.run ## run 2,000 new seeds with random faults (or SEED_COUNT=N, or SEEDS=A..B), on all cores
	$(BIN)/recarga explore scenarios/exploration.yaml $(SEED_OPTION)

nightly: $(VENV)/.dev ## run 'make test-nightly', 'make test-lowest', 'make test-newest', 'make mutants', 'make explore', the same for trips, stations, power, tariffs, takeovers, companies, waiting lists and OCPI, ten containers, 50 real nodes (needs RabbitMQ), every planted bug, up to 200 seeds twice, long queueing tests
	$(MAKE) test-nightly
	$(MAKE) test-lowest LOWEST_PYTHON=$(LATER_PYTHON)
	$(MAKE) test-newest NEWEST_PYTHON=$(LATER_PYTHON)
	$(MAKE) mutants
	$(BIN)/recarga explore scenarios/exploration.yaml $(SEED_OPTION)
	$(BIN)/recarga explore scenarios/core_exploration.yaml $(SEED_OPTION)
	$(BIN)/recarga explore scenarios/trips_exploration.yaml $(SEED_OPTION)
	$(BIN)/recarga explore scenarios/stations.yaml $(SEED_OPTION)
	$(BIN)/recarga explore scenarios/power_exploration.yaml $(SEED_OPTION)
	$(BIN)/recarga explore scenarios/tariff_exploration.yaml $(SEED_OPTION)
	$(BIN)/recarga explore scenarios/takeovers.yaml $(SEED_OPTION)
	$(BIN)/recarga explore scenarios/companies_exploration.yaml $(SEED_OPTION)
	$(BIN)/recarga explore scenarios/cells_exploration.yaml $(SEED_OPTION)
	$(BIN)/recarga explore scenarios/waiting_exploration.yaml $(SEED_OPTION)
	$(BIN)/recarga explore scenarios/waiting_exploration.yaml $(SEED_OPTION) --set random_faults.takeover.per_hour=20
	$(BIN)/recarga explore scenarios/ocpi_exploration.yaml $(SEED_OPTION)
	$(BIN)/recarga explore scenarios/ocpi_exploration.yaml $(SEED_OPTION) --set network.nodes=2 --set time.duration_s=3600
	$(BIN)/recarga explore scenarios/trips_exploration.yaml $(SEED_OPTION) --set virtual.retirements_per_hour=20
	$(BIN)/recarga explore scenarios/tariff_exploration.yaml $(SEED_OPTION) --set virtual.retirements_per_hour=20
	$(BIN)/recarga run scenarios/ten_containers.yaml --mode compose
	$(BIN)/recarga run scenarios/fifty_nodes.yaml --mode local --broker rabbitmq
	$(BIN)/recarga explore scenarios/exploration.yaml --planted all
	$(BIN)/recarga explore scenarios/trips_exploration.yaml --planted all
	$(BIN)/recarga explore scenarios/stations.yaml --planted all
	$(BIN)/recarga explore scenarios/power_exploration.yaml --planted all
	$(BIN)/recarga explore scenarios/tariff_exploration.yaml --planted all
	$(BIN)/recarga explore scenarios/takeovers.yaml --planted all
	$(BIN)/recarga explore scenarios/companies_exploration.yaml --planted all
	$(BIN)/recarga explore scenarios/waiting_exploration.yaml --planted all
	$(BIN)/recarga explore scenarios/ocpi_exploration.yaml --planted all
	$(BIN)/recarga explore scenarios/exploration.yaml --seeds 1..$(TWICE_COUNT) --twice
	RECARGA_QUEUEING_VEHICLES=8000 $(BIN)/python -m pytest -q tests/sim/queueing/test_formulae.py

bench: $(VENV)/.dev ## run all benchmarks (bench/README.md)
	$(BIN)/python -m bench --install

soak: $(VENV)/.dev ## kill a node 200 times (kill -9) under load
	RECARGA_KILL_CYCLES=200 $(BIN)/python -m pytest -q -s tests/sim/runs/test_kill_cycles.py

rough: $(VENV)/.run ## break broker, nodes and links of real processes under load (Linux, root, iproute2, mosquitto)
	$(BIN)/recarga run scenarios/rough_day_live.yaml --mode local --broker mosquitto

# The files in docker/ only add hashes to the versions in requirements.lock.
lock: $(VENV)/bin/python ## update the versions that everything installs (requirements.lock), and their hashes for the image
	$(COMPILE) --python-version 3.11 --fork-strategy fewest --all-extras pyproject.toml docker/*.in -o $(LOCK)
	$(HASH) $(patsubst %,--extra %,$(IMAGE_EXTRAS)) pyproject.toml -o docker/requirements.lock
	$(HASH) docker/requirements-build.in -o docker/requirements-build.lock
	$(HASH) docker/requirements-pip.in -o docker/requirements-pip.lock

COMPILE = $(UV) pip compile --quiet --universal --no-header --no-annotate --upgrade
HASH = $(COMPILE) --python-version 3.12 --generate-hashes --constraint $(LOCK)
IMAGE_EXTRAS := otel client postgres ocmf

# ---- three servers in containers (docs/guides/deploy.md) ----

build build-client build-server: ## build the image, which all services share
	@$(SHARE_MOUNTS)
	$(BUILD_IMAGE)

# An image whose tag the user has chosen may be old on purpose, so it is never replaced unasked.
image: ## build the image if it is missing, or doesn't fit this checkout
	@$(SHARE_MOUNTS)
	@image=recarga:$(or $(RECARGA_TAG),dev); \
	if ! built=$$(docker image inspect --format '{{json .Config.Labels}}' $$image 2>/dev/null); then $(BUILD_IMAGE); \
	elif echo "$$built" | grep -q '"$(SOURCES)"'; then :; \
	elif [ -n "$(RECARGA_TAG)" ]; then echo "warning: $$image may not fit this checkout; 'make build' builds it anew" >&2; \
	else echo "$$image doesn't fit this checkout, so it is built anew"; $(BUILD_IMAGE); fi

run-client: image ## open the terminal client; starts the servers if needed
	$(INTERACTIVE) client

run-server1 run-server2 run-server3: run-%: image ## run one server in this terminal instead of in the background, until Ctrl-C
	$(TRIO) rm --stop --force $*
	$(INTERACTIVE) $*

# The servers' ports in docker/compose.trio.yaml. The ports of an engine on another machine can't be tried from here.
.free-ports:
	@case "$$DOCKER_HOST" in tcp:*|ssh:*) exit 0;; esac; \
	for server in $(TRIO_PORTS); do port=$${server#*:}; \
	  if bash -c ": </dev/tcp/127.0.0.1/$$port" 2>/dev/null && [ -z "$$($(TRIO) ps -q $${server%:*} 2>/dev/null)" ]; then \
	    echo "Port $$port is in use, and $${server%:*} needs it. If 'recarga up' is running, end it with Ctrl-C, or give it another --port." >&2; \
	    exit 1; \
	  fi; \
	done
TRIO_PORTS := server1:9007 server2:9002 server3:9003

run-servers: .free-ports image ## start all servers in the background
	$(TRIO) up -d server1 server2 server3

up: .free-ports image ## start servers, broker and client in the background
	$(TRIO) up -d
	@echo "server1: http://localhost:9007/ui/ (web client), http://localhost:9007/docs (API); server2 has port 9002, server3 9003"
	@echo "'make invite' prints a link that signs you in, and 'make token' a token for Authorize in /docs."

token: ## print an operator's token for the running servers (or ROLE=driver)
	@$(TRIO) exec -T keeper recarga token --role $(or $(ROLE),operator) --sub me

invite: ## print a link that signs an operator's browser in at the running servers
	@$(TRIO) exec -T keeper recarga invite --sub me

up-build: .free-ports build ## build the image, then 'make up'
	$(TRIO) up -d

sbom: ## print the image's packages with versions and licences (CycloneDX)
	@docker run --rm --entrypoint cat recarga:$(or $(RECARGA_TAG),dev) /venv/share/sbom/recarga.cdx.json

down: ## stop all services; keeps databases and keys, unless DOWN_ARGS=--volumes
	$(TRIO) down $(DOWN_ARGS)

clean: ## remove .venv, build output and caches
	rm -rf $(VENV) node_modules build dist .pytest_cache .mypy_cache .ruff_cache .hypothesis .import_linter_cache .cache
	find . -name __pycache__ -type d -prune -exec rm -rf {} +

# uv installs in seconds what takes pip minutes. pip does it where uv isn't available or fails, and where pip is set to another
# index than PyPI, because uv doesn't read pip's settings.
UV = PATH="$(abspath $(BIN)):$$PATH" uv
PIP_INSTALL = $(BIN)/python -P -m pip install --quiet --disable-pip-version-check
HAS_OWN_INDEX = $(BIN)/python -P -m pip config list | grep -qE '\.(index-url|no-index)='
install_with = { { ! $(HAS_OWN_INDEX) && $(UV) pip install --quiet --python $(BIN)/python $(1) 2>/dev/null; } || $(PIP_INSTALL) $(1); }
# Where a locked version has no wheel, the installation falls back to the ranges, and this file marks the environment. The newest
# cryptography has no wheel for Intel Macs, and building it needs Rust.
UNLOCKED := $(VENV)/.unlocked
install = @echo "installing $(1) into $(VENV)"; \
	rm -f $(UNLOCKED); \
	$(call install_with,--constraint $(LOCK) --only-binary :all: -e '$(1)') || { \
	  echo "The tested versions in $(LOCK) can't be installed here. Trying other versions that pyproject.toml allows." >&2; \
	  touch $(UNLOCKED); \
	  $(call install_with,--only-binary cryptography -e '$(1)'); }
DEV := .[test,dev]

$(VENV)/bin/python:
	@$(PYTHON) -c 'import sys; sys.exit(sys.version_info < (3, 11))' || \
	  (echo "Recarga needs Python 3.11 or newer; say which: make PYTHON=/path/to/python3.12 $(MAKECMDGOALS)" >&2; exit 1)
	$(PYTHON) -P -m venv $(VENV)
	@$(UV) --version >/dev/null 2>&1 || $(PIP_INSTALL) --no-compile --only-binary :all: 'uv>=0.5,<1' || true

$(VENV)/.run: $(VENV)/bin/python pyproject.toml $(LOCK)
	$(call install,.)
	@touch $@

$(VENV)/.dev: $(VENV)/bin/python pyproject.toml $(LOCK)
	$(call install,$(DEV))
	@touch $@ $(VENV)/.run

$(VENV)/.docs: $(VENV)/bin/python pyproject.toml $(LOCK)
	$(call install,.[docs])
	@touch $@
