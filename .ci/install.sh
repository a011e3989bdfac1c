# For .ci/run: the programs that tests need. What isn't installed on the machine or in the clone goes to the folder $work.

install_debian_packages() {
  command -v apt-get >/dev/null || return 0
  local program missing=()
  for program in mosquitto:mosquitto chromium-headless-shell:chromium-headless-shell ip:iproute2 promtool:prometheus \
    haproxy:haproxy nginx:nginx-light pgbouncer:pgbouncer mosquitto_sub:mosquitto-clients; do
    command -v "${program%%:*}" >/dev/null || [ -x "/usr/sbin/${program%%:*}" ] || missing+=("${program##*:}")
  done
  ls /usr/lib/postgresql/*/bin/initdb >/dev/null 2>&1 || missing+=(postgresql)
  [ "${#missing[@]}" != 0 ] || return 0
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
}

# from_conda_forge FOLDER PACKAGE...
from_conda_forge() {
  micromamba create --quiet --yes --override-channels --channel conda-forge --prefix "$@"
}

install_python() {
  make .venv/.dev .venv/.docs
  # For tests/nodes/api/test_generated_clients.py. The generator needs an older Typer than Recarga's lock has.
  .venv/bin/python -m venv --without-pip "$work/generator"
  .venv/bin/python -m pip --python "$work/generator/bin/python" install --quiet --no-compile openapi-python-client==0.29.1
}

# A second library for charging stations (tests/nodes/features/stations/test_other_library.py), and a generator of clients.
install_npm_packages() {
  npm install --silent --no-audit --no-fund --prefix "$work/npm" ocpp-rpc@2.2.1 openapi-typescript@7.13.0 typescript@5.9.3
  make node_modules/.package-lock.json
}

# Helm and Kubernetes' control plane, which Debian doesn't have: tests/deploy/test_chart.py.
install_kubernetes() {
  if command -v micromamba >/dev/null; then
    from_conda_forge "$work/kubernetes" kubernetes-helm=4 kubernetes-server=1.34 kubernetes-client=1.34 etcd
  elif ! command -v kube-apiserver >/dev/null; then
    echo "*** NO KUBERNETES PROGRAMS, and no micromamba to install them: the tests of the Helm chart are skipped. ***"
  fi
}

# A clustered broker: tests/sim/runs/test_broker_cluster.py. Only the two programs go on the path, not the folder's own Perl.
install_rabbitmq() {
  if command -v micromamba >/dev/null; then
    from_conda_forge "$work/rabbitmq" rabbitmq-server=4
    mkdir "$work/rabbitmq/programs"
    ln -s "$work"/rabbitmq/bin/{rabbitmq-server,epmd,erl} "$work/rabbitmq/programs"
  elif ! command -v rabbitmq-server >/dev/null; then
    echo "*** NO RABBITMQ, and no micromamba to install it: the test of the broker cluster is skipped. ***"
  fi
}

# A Docker engine: the one that is there, or one brought up by the program DOCKER_UP, which prints how to reach it.
for program in "${DOCKER_UP:-}" ../shared/tools/docker-up; do
  if [ -f "$program" ]; then DOCKER_UP=$program; break; fi
done
engine_pid() {
  local pid
  pid=$(cat "${DOCKER_UP_STATE:-/var/tmp/docker-up}/dockerd.pid" 2>/dev/null) && kill -0 "$pid" 2>/dev/null && echo "$pid" || true
}

start_engine() {
  if ! docker info >/dev/null 2>&1 && [ -f "${DOCKER_UP:-}" ]; then
    engine_pid >"$work/engine.before"
    timeout --foreground 900 bash "$DOCKER_UP" >"$work/engine.env"
    . "$work/engine.env"
    provide_python_image
  fi
}

# Where no registry can be reached, the base image is made of this machine's Python, on the Debian of an image that DOCKER_UP has.
provide_python_image() {
  local version image prefix
  version=$(cat .python-version)
  image=python:$version-slim
  if docker image inspect "$image" >/dev/null 2>&1 || timeout 20 docker pull --quiet "$image"; then return 0; fi
  prefix=$("python$version" -c 'import os, sys; print(os.path.realpath(sys.base_prefix))')
  cat >"$work/python.Dockerfile" <<DOCKERFILE
FROM python:3.12-slim
RUN rm -rf /usr/local/bin/* /usr/local/lib/* /usr/local/include/*
COPY . $prefix
ENV PATH=$prefix/bin:\$PATH
DOCKERFILE
  DOCKER_BUILDKIT=0 docker build --quiet --tag "$image" --file "$work/python.Dockerfile" "$prefix"
}

use_engine() {
  [ ! -f "$work/engine.env" ] || . "$work/engine.env"
  docker info >/dev/null 2>&1 && return 0
  if [ -f "${DOCKER_UP:-}" ]; then
    echo "No Docker engine, though $DOCKER_UP is there to bring one up" >&2
    exit 1
  fi
  cat >&2 <<'LOUD'
*******************************************************************************
*  NO DOCKER ENGINE: tests/deploy is skipped. Nothing above or below says     *
*  anything about the image, the compose files and the make targets there.    *
*******************************************************************************
LOUD
}

# Only an engine that start_engine has started.
stop_engine() {
  [ -f "$work/engine.before" ] || return 0
  local pid
  pid=$(engine_pid)
  [ -n "$pid" ] && [ "$pid" != "$(cat "$work/engine.before")" ] && kill "$pid" 2>/dev/null || return 0
  for _ in $(seq 150); do
    # A zombie has ended, too; in a container it may stay, because no parent collects it.
    kill -0 "$pid" 2>/dev/null && ! grep -q '^State:.Z' "/proc/$pid/status" 2>/dev/null || break
    sleep 0.2
  done
}
