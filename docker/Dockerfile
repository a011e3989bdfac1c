# One image for nodes, web clients, the terminal client and the keeper (recarga access):
#   docker build -f docker/Dockerfile -t recarga .          (with or without BuildKit)
# docker/*.lock (`make lock`) and package-lock.json pin every package by hash, so two builds are the same. `make sbom` lists them.
ARG BASE=python:3.14-slim

FROM ${BASE} AS build
LABEL org.opencontainers.image.title="recarga-build"
ENV PIP_NO_CACHE_DIR=1 PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_ROOT_USER_ACTION=ignore
WORKDIR /build
COPY docker/requirements-pip.lock docker/requirements-build.lock docker/requirements.lock ./
# pip first: before 23.3, as in older base images, it can't install locked packages with extras
RUN python -m pip install --require-hashes -r requirements-pip.lock \
 && python -m venv --without-pip /venv \
 && python -m pip install --require-hashes -r requirements-build.lock \
 && python -m pip --python /venv/bin/python install --require-hashes --only-binary :all: -r requirements.lock
COPY pyproject.toml hatch_build.py package-lock.json README.md LICENSE ./
COPY docker/sbom.py docker/
COPY nodes nodes
COPY sim sim
COPY recarga recarga
COPY scenarios scenarios
# The wheel's build downloads the browser's libraries, unless nodes/ has them. It asks only npm's public registry, because
# a build argument with another registry's password would stay in the history.
RUN python -m pip wheel --no-deps --no-build-isolation --wheel-dir /wheel . \
 && python -m pip --python /venv/bin/python install --no-deps --no-index /wheel/recarga-*.whl \
 && install -d /venv/share/sbom \
 && cyclonedx-py environment --pyproject pyproject.toml --output-reproducible -o /venv/share/sbom/recarga.cdx.json /venv/bin/python \
 && python -m docker.sbom /venv/share/sbom/recarga.cdx.json

FROM ${BASE}
# The base image has no bytecode, and containers can't write any: each health check would compile its modules again.
RUN python -m compileall -qq -j 0 -x 'site-packages|test|idlelib|lib2to3|tkinter|turtle' "$(python -c 'import os; print(os.path.dirname(os.__file__))')"
# mount points of the volumes: a new volume gets its owner from them
RUN groupadd --gid 10001 recarga \
 && useradd --uid 10001 --gid recarga --no-create-home --home-dir /tmp --shell /usr/sbin/nologin recarga \
 && install -d -o recarga -g recarga -m 0750 /data /keys \
      /access /access/server1 /access/server2 /access/server3 /access/server-1 /access/server-2 /access/client /access/stations \
 && install -d -o recarga -g recarga -m 0755 /access/broker /access/prometheus /access/postgres
COPY --from=build /venv /venv
ENV PATH=/venv/bin:${PATH} \
    PYTHONUNBUFFERED=1 \
    PYTHONDONTWRITEBYTECODE=1 \
    RECARGA_HOST=0.0.0.0 \
    RECARGA_PORT=9000 \
    RECARGA_DATA=/data
USER 10001:10001
WORKDIR /tmp
EXPOSE 9000
STOPSIGNAL SIGTERM
# for nodes; the compose files have those of other services
HEALTHCHECK --interval=5s --timeout=10s --start-period=60s --retries=5 CMD ["python", "-m", "nodes.healthcheck"]
ENTRYPOINT ["recarga"]
CMD ["node"]
# last, so that all layers above come from the cache when only the commit differs
ARG VERSION=0.17.0
ARG REVISION=unknown
LABEL org.opencontainers.image.title="recarga" \
      org.opencontainers.image.description="A network of EV-charging servers: node, web client, terminal client" \
      org.opencontainers.image.licenses="MIT" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"
