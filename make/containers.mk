# The targets that run servers in containers (docs/guides/deploy.md). The Makefile includes this file.

# Docker Compose 2, or 1 if that is missing
COMPOSE ?= $(shell docker compose version >/dev/null 2>&1 && echo docker compose || echo docker-compose)
TRIO = $(COMPOSE) -p $(TRIO_PROJECT) -f docker/compose.trio.yaml
TRIO_PROJECT ?= recarga-trio
DEMO = $(COMPOSE) -p $(TRIO_PROJECT)-demo -f docker/compose.trio.yaml -f docker/compose.demo.yaml
HAS_DEMO = $(shell docker ps -aq --filter label=com.docker.compose.project=$(TRIO_PROJECT)-demo 2>/dev/null)
# The servers that are running: the demo's from 'make demo' until 'make down', and otherwise the trio's.
RUNNING = $(if $(HAS_DEMO),$(DEMO),$(TRIO))
export RECARGA_REVISION ?= $(shell git rev-parse HEAD 2>/dev/null || echo unknown)
# A checksum of the files that the image is built from. The image has it as a label. The lock stands for the browser's
# libraries, so that their download doesn't change the checksum.
SOURCES = $(shell find nodes sim recarga scenarios pyproject.toml hatch_build.py package-lock.json \
	docker/Dockerfile docker/sbom.py docker/*.lock -type f ! -path '*/__pycache__/*' ! -path '$(VENDOR)/*' \
	-exec cksum {} + | LC_ALL=C sort | cksum | tr ' ' -)
# Another registry is asked from outside the build, because Docker would keep a password of its URL in the image's history.
BUILD_IMAGE = $(if $(NPM_CONFIG_REGISTRY)$(npm_config_registry),python3 hatch_build.py &&) RECARGA_SOURCES=$(SOURCES) $(TRIO) build keeper
# The containers run as other users, from whom a umask such as 027 hides the files that they mount. None of these has a secret.
SHARE_MOUNTS = find data data/server[123].yaml -prune ! -perm -004 -exec chmod a+rX {} + \
	&& find docker/mosquitto docker/monitoring docker/haproxy docker/rabbitmq ! -perm -004 -exec chmod a+rX {} +
INTERACTIVE = $(RUNNING) run --rm --service-ports --use-aliases

.PHONY: image build-client build-server build sbom run-client run-server1 run-server2 run-server3 run-servers demo up up-build token invite down

##@ Three servers in containers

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
	elif echo "$$built" | grep -q '"recarga.sources":"unknown"'; then \
	  echo "$$image was built without make, so its sources are unknown, and it is built anew"; $(BUILD_IMAGE); \
	else echo "$$image doesn't fit this checkout, so it is built anew"; $(BUILD_IMAGE); fi

run-client: image ## open the terminal client; starts the servers if needed
	$(INTERACTIVE) client

run-server1 run-server2 run-server3: run-%: image ## run one server in this terminal instead of in the background, until Ctrl-C
	$(RUNNING) rm --stop --force $*
	@port=$(patsubst $*:%,%,$(filter $*:%,$(TRIO_PORTS))); \
	echo "Open $* at http://localhost:$$port/docs or http://localhost:$$port/ui/. The address in its log works only inside Docker."
	$(INTERACTIVE) $*

# The servers' ports in docker/compose.trio.yaml. The ports of an engine on another machine can't be tried from here.
.free-ports: STARTED = $(if $(filter demo,$(MAKECMDGOALS)),$(DEMO),$(TRIO))
.free-ports:
	@case "$$DOCKER_HOST" in tcp:*|ssh:*) exit 0;; esac; \
	for server in $(TRIO_PORTS); do port=$${server#*:}; \
	  if bash -c ": </dev/tcp/127.0.0.1/$$port" 2>/dev/null && [ -z "$$($(STARTED) ps -q $${server%:*} 2>/dev/null)" ]; then \
	    echo "Port $$port is in use, and $${server%:*} needs it. If 'recarga up' is running, end it with Ctrl-C, or give it another --port." \
	      "To change between 'make up' and 'make demo', run 'make down' first." >&2; \
	    exit 1; \
	  fi; \
	done
TRIO_PORTS := server1:9007 server2:9002 server3:9003

run-servers: .free-ports image ## start all servers in the background
	$(TRIO) up -d server1 server2 server3

define SAY_WHERE
@echo "server1: http://localhost:9007/ui/ (web client), http://localhost:9007/docs (API); server2 has port 9002, server3 9003"
@echo "'make invite' prints a link that signs you in, and 'make token' a token for Authorize in /docs."
endef

demo: .free-ports image ## like 'make up', with a simulated station at every point, and data of its own
	$(DEMO) up -d
	$(SAY_WHERE)
	@echo "Every point has a simulated station: start a charge, and its energy and cost rise."

up: .free-ports image ## start servers, broker and client in the background
	$(TRIO) up -d
	$(SAY_WHERE)
	@echo "Nothing meters here until you connect stations, so a charge has no energy. 'make demo' has simulated stations."

token: ## print an operator's token for the running servers (or ROLE=driver)
	@$(RUNNING) exec -T keeper recarga token --role $(or $(ROLE),operator) --sub me

invite: ## print a link that signs an operator's browser in at the running servers
	@$(RUNNING) exec -T keeper recarga invite --sub me

up-build: .free-ports build ## build the image, then 'make up'
	$(TRIO) up -d

sbom: ## print the image's packages with versions and licences (CycloneDX)
	@docker run --rm --entrypoint cat recarga:$(or $(RECARGA_TAG),dev) /venv/share/sbom/recarga.cdx.json

down: ## stop the trio and the demo; keeps data and keys, unless DOWN_ARGS=--volumes
	$(if $(HAS_DEMO)$(DOWN_ARGS),$(DEMO) down $(DOWN_ARGS))
	$(TRIO) down $(DOWN_ARGS)
