# Every target creates .venv if it is missing. The only requirement is the Python that .python-version names, or uv.
PYTHON_VERSION := $(shell cat .python-version)
CHECK_VERSION := -c 'import sys; sys.exit("%d.%d" % sys.version_info[:2] != "$(PYTHON_VERSION)")'
has_version = $(shell $(1) $(CHECK_VERSION) 2>/dev/null && echo yes)
PYTHON_OF_UV = $(if $(shell command -v uv),uv run --no-project --python $(PYTHON_VERSION) python)
PYTHON ?= $(or $(if $(call has_version,python$(PYTHON_VERSION)),,$(PYTHON_OF_UV)),python$(PYTHON_VERSION))
VENV := .venv
BIN := $(VENV)/bin
# The versions that were tested, on Linux and macOS.
LOCK := requirements.lock
# The browser's libraries, which hatch_build.py downloads.
VENDOR := nodes/web/static/vendor
LIBRARIES := $(addprefix $(VENDOR)/,mqtt/mqtt.esm.js preact/preact.mjs uplot/uPlot.iife.min.js)
SCENARIO ?= scenarios/match_night.yaml
# Only the default scenario gets a control run, because another scenario may be one that can have none.
RUN_ARGS ?= $(if $(filter file,$(origin SCENARIO)),--control)
PYTEST_ARGS ?=
# The tests start hundreds of processes; with bytecode files, each module is compiled only once.
unexport PYTHONDONTWRITEBYTECODE

.PHONY: run network test check clean help
.DEFAULT_GOAL := help

##@ First steps

run: $(VENV)/.run ## run and audit match_night (or SCENARIO=FILE), and write a report
	@echo "The command is $(BIN)/recarga: $(BIN)/recarga --help lists what it can do."
	$(BIN)/recarga run $(SCENARIO) $(RUN_ARGS)

network: $(VENV)/.run ## run three nodes and a broker on this machine, without Docker, until Ctrl-C
	$(BIN)/recarga up

# The number of workers follows the cores and the memory (tests/support/workers.py). The folder of a test that has passed is
# removed at once, or each run would write over a gigabyte to the disk.
test: WORKERS = auto
test: UNLOCKED_FILTERS = $$(test ! -e $(UNLOCKED) || echo -W default::DeprecationWarning -W default::FutureWarning)
test: $(VENV)/.dev ## run the quick tests
	$(BIN)/python -m pytest -m 'not (long or slow or system)' -o tmp_path_retention_policy=failed $(UNLOCKED_FILTERS) $(PARALLEL) $(PYTEST_ARGS)

# The other tests wait half of the time, so four workers use two cores. The tests of a file share expensive fixtures, so they run in
# one worker. Tests of containers run one by one, because they use fixed ports; and never beside 'make test-web', because new
# network interfaces make Chromium abort requests.
WORKERS ?= 4
PARALLEL = -n $(WORKERS) --dist loadgroup --no-loadscope-reorder

check: $(VENV)/.dev ## check style, types, imports, generated documents and known vulnerabilities
	@$(MAKE) --no-print-directory -j2 .check-code .check-documents

.check-code:
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .
	$(BIN)/python -m tests.checks.assignments
	$(BIN)/python -m tests.checks.unsupervised_tasks
	$(BIN)/mypy
	$(BIN)/lint-imports
	$(BIN)/python -m tests.checks.vulnerabilities

clean: ## remove .venv, the browser's libraries, build output and caches
	rm -rf $(VENV) $(VENDOR) node_modules build dist .pytest_cache .mypy_cache .ruff_cache .hypothesis .import_linter_cache .cache
	find . -name __pycache__ -type d -prune -exec rm -rf {} +

# A line that begins with ##@ is a heading, and the text after a target's ## describes the target.
help: ## list the targets
	@awk -F ':.*## ' '/^##@ / {printf "%s%s\n", gap, substr($$0, 5); gap = "\n"} \
	  /^[a-z0-9 -]+:.*## / {split($$1, names, " "); for (i = 1; i in names; i++) printf "  %-17s%s\n", names[i], $$2}' $(MAKEFILE_LIST)

include make/containers.mk make/contributors.mk

# uv installs in seconds what takes pip minutes. pip does it where uv isn't available or fails, and where pip is set to another
# index than PyPI, because uv doesn't read pip's settings.
UV = PATH="$(abspath $(BIN)):$$PATH" uv
PIP_INSTALL = $(BIN)/python -P -m pip install --quiet --disable-pip-version-check
HAS_OWN_INDEX = $(BIN)/python -P -m pip config list | grep -qE '\.(index-url|no-index)='
install_with = { { ! $(HAS_OWN_INDEX) && $(UV) pip install --quiet --python $(BIN)/python $(1) 2>/dev/null; } || $(PIP_INSTALL) $(1); }
# Where a locked version has no wheel, the installation falls back to the ranges, and this file marks the environment. The newest
# cryptography has no wheel for Intel Macs, and building it needs Rust.
UNLOCKED := $(VENV)/.unlocked
# The build hook first runs alone, so that an unreachable npm registry isn't taken for a fault of the locked versions.
install = @echo "installing $(1) into $(VENV)"; \
	$(BIN)/python -P hatch_build.py || exit 1; \
	rm -f $(UNLOCKED); \
	$(call install_with,--constraint $(LOCK) --only-binary :all: -e '$(1)') || { \
	  echo "The tested versions in $(LOCK) can't be installed here. Trying other versions that pyproject.toml allows." >&2; \
	  touch $(UNLOCKED); \
	  $(call install_with,--only-binary cryptography -e '$(1)'); }
DEV := .[test,dev]
INSTALL_INPUTS := pyproject.toml $(LOCK) package-lock.json hatch_build.py

# An environment of another Python is made anew, however recent its files are.
ifeq ($(call has_version,$(BIN)/python),)
$(VENV)/bin/python $(VENV)/.run $(VENV)/.dev $(VENV)/.docs: .always
.always:
endif

$(VENV)/bin/python:
	@$(PYTHON) $(CHECK_VERSION) || \
	  (echo "Recarga needs Python 3.14, because orjson has no build for 3.15. Install it or uv, or say where it is: make PYTHON=/path/to/python3.14 $(MAKECMDGOALS)" >&2; exit 1)
	rm -rf $(VENV)
	$(PYTHON) -P -m venv $(VENV)
	@$(UV) --version >/dev/null 2>&1 || $(PIP_INSTALL) --no-compile --only-binary :all: 'uv>=0.5,<1' || true

$(VENV)/.run $(VENV)/.dev: | $(LIBRARIES)
$(LIBRARIES): | $(VENV)/bin/python
	$(BIN)/python -P hatch_build.py

$(VENV)/.run: $(VENV)/bin/python $(INSTALL_INPUTS)
	$(call install,.)
	@touch $@

$(VENV)/.dev: $(VENV)/bin/python $(INSTALL_INPUTS)
	$(call install,$(DEV))
	@touch $@ $(VENV)/.run

$(VENV)/.docs: $(VENV)/bin/python $(INSTALL_INPUTS)
	$(call install,.[docs])
	@touch $@
