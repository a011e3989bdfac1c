# One node, server1, as a pair of processes on PostgreSQL: one serves, and the other takes over (docs/guides/deploy.md).
#   docker compose -p recarga-standby -f docker/compose.standby.yaml up -d --build
#   http://localhost:9000/ui/    stations: ws://localhost:9000/ocpp    points: ../data/server1.yaml
services:
  process1: &process
    extends: {file: services.yaml, service: node}
    environment:
      RECARGA_ID: server1
      RECARGA_URL: http://proxy:9000
      RECARGA_STANDBY: "1"
      RECARGA_DATABASE_URL: postgresql://recarga@postgres:5432/recarga
      PGPASSFILE: /run/postgres/pgpass
      RECARGA_POINTS: /points/server1.yaml
      RECARGA_TRUSTED_PROXIES: ${RECARGA_SUBNET:-172.29.90.0/24}
      RECARGA_KEEP_HISTORY: ${RECARGA_KEEP_HISTORY:-} # such as 400d
      RECARGA_ARCHIVE: /data/archive
    # /data also holds the witness, which both processes share
    volumes: ["../data:/points:ro,z", "archive:/data", "server1-access:/run/recarga:ro", "postgres-access:/run/postgres:ro"]
    healthcheck: # a standby is healthy, and never ready
      test: [CMD, python, -m, nodes.healthcheck, "http://localhost:9000/healthz"]
      interval: 5s
      timeout: 10s
      start_period: 60s
      retries: 5
    depends_on: {keeper: {condition: service_healthy}, postgres: {condition: service_healthy}}

  process2: *process

  proxy:
    extends: {file: services.yaml, service: restricted}
    image: ${RECARGA_HAPROXY_IMAGE:-haproxy:3.2}
    user: "99:99"
    entrypoint: [haproxy, -W, -db, -f, /config/common.cfg, -f, /config/pair.cfg] # -W: it handles signals as process 1
    ulimits: {nofile: 16384} # for maxconn in haproxy/common.cfg
    volumes: ["./haproxy:/config:ro,z"]
    ports: ["127.0.0.1:9000:9000"]
    healthcheck: # whether a process serves. The image has no curl
      test: [CMD, bash, -c, 'exec 3<>/dev/tcp/127.0.0.1/9000 && printf "GET /readyz HTTP/1.0\r\nHost: localhost\r\n\r\n" >&3 && grep -q "^HTTP/1.. 200" <&3']
      interval: 2s
      timeout: 10s
      start_period: 60s
      retries: 5
    depends_on: {process1: {condition: service_started}, process2: {condition: service_started}}

  postgres:
    extends: {file: services.yaml, service: restricted}
    image: ${RECARGA_POSTGRES_IMAGE:-postgres:17}
    user: postgres
    tmpfs: [/tmp, "/var/run/postgresql:mode=1777"]
    shm_size: 256m
    stop_grace_period: 60s
    environment:
      PGDATA: /var/lib/postgresql/data # the volume; since version 18, the image's default is elsewhere
      POSTGRES_USER: recarga
      POSTGRES_PASSWORD_FILE: /run/postgres/password
    volumes: ["postgres-data:/var/lib/postgresql/data", "postgres-access:/run/postgres:ro"]
    healthcheck: # over TCP: while it creates the database, it listens on its socket only
      test: [CMD, pg_isready, -q, -h, 127.0.0.1, -U, recarga]
      interval: 2s
      timeout: 10s
      start_period: 60s
      retries: 5
    depends_on: {password: {condition: service_completed_successfully}, data-owner: {condition: service_completed_successfully}}

  data-owner: # gives the database's volume to its user, then exits: with postgres:18, a new one belongs to root
    extends: {file: services.yaml, service: restricted}
    image: ${RECARGA_POSTGRES_IMAGE:-postgres:17}
    restart: "no"
    network_mode: none
    cap_add: [CHOWN]
    entrypoint: [chown, "postgres:postgres", /var/lib/postgresql/data]
    volumes: ["postgres-data:/var/lib/postgresql/data"]

  password: # creates the database's password if there is none, then exits
    extends: {file: services.yaml, service: program}
    restart: "no"
    working_dir: /access/postgres
    entrypoint: [sh, -ec]
    command:
      - >-
        test -s password || python -c 'import secrets; print(secrets.token_hex(32))' > password;
        umask 077; echo "*:*:*:recarga:$$(cat password)" > pgpass.new; mv pgpass.new pgpass; sync password pgpass .
    healthcheck: {disable: true}
    volumes: ["postgres-access:/access/postgres"]
    depends_on: {keeper: {condition: service_started}} # which builds the image

  keeper:
    extends: {file: services.yaml, service: keeper}
    environment: {RECARGA_INVITE_URL: "http://localhost:9000/ui/", RECARGA_INVITE_AT: server1} # for `recarga invite`
    command: [access, /access, --node=server1=http://proxy:9000, --token=prometheus=reader]
    volumes: ["keys:/keys", "broker-access:/access/broker", "prometheus-access:/access/prometheus", "server1-access:/access/server1"]

  prometheus:
    extends: {file: services.yaml, service: prometheus}
    volumes:
      - ./monitoring/prometheus.standby.yaml:/etc/prometheus/prometheus.yml:ro,z
      - ./monitoring/alerts.yaml:/etc/prometheus/alerts.yaml:ro,z
      - prometheus-access:/run/recarga:ro
      - metrics:/prometheus

  grafana:
    extends: {file: services.yaml, service: grafana}

# The processes believe X-Forwarded-For from this network: from HAProxy, and from a proxy on the host in front of it.
networks:
  default:
    ipam:
      config: [{subnet: "${RECARGA_SUBNET:-172.29.90.0/24}"}]

volumes:
  postgres-data: {}
  postgres-access: {}
  archive: {}
  server1-access: {}
  broker-access: {}
  prometheus-access: {}
  keys: {}
  metrics: {}
