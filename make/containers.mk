# The targets that run servers in containers (docs/guides/deploy.md). The Makefile includes this file.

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

.PHONY: image build-client build-server build sbom run-client run-server1 run-server2 run-server3 run-servers up up-build token invite down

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
