# Three servers, a broker and a terminal client (`make up`, `make run-client`).
#   server1 http://localhost:9007    server2 http://localhost:9002    server3 http://localhost:9003
#   For a link that signs you in as an operator (docs/guides/deploy.md, "Access"):
#     docker compose -p recarga-trio -f docker/compose.trio.yaml exec keeper recarga invite --sub me
#   MQTT localhost:1889, over WebSocket localhost:9006. Points: ../data/<server>.yaml
services:
  server1:
    extends: {file: services.yaml, service: node}
    environment:
      RECARGA_ID: server1
      RECARGA_URL: http://server1:9000
      RECARGA_BROKER: mqtt://server1@broker:1883
      RECARGA_PEERS: server2=http://server2:9000 server3=http://server3:9000
      RECARGA_POINTS: /points/server1.yaml
      RECARGA_WEB_BROKER: ws://localhost:9006 # the web client also subscribes to the public feed
    volumes: ["../data:/points:ro,z", "server1-data:/data", "server1-access:/run/recarga:ro"]
    ports: ["127.0.0.1:9007:9000"]
    depends_on: {keeper: {condition: service_healthy}, broker: {condition: service_started}}

  server2:
    extends: {file: services.yaml, service: node}
    environment:
      RECARGA_ID: server2
      RECARGA_URL: http://server2:9000
      RECARGA_BROKER: mqtt://server2@broker:1883
      RECARGA_PEERS: server1=http://server1:9000 server3=http://server3:9000
      RECARGA_POINTS: /points/server2.yaml
      RECARGA_WEB_BROKER: ws://localhost:9006 # the web client also subscribes to the public feed
    volumes: ["../data:/points:ro,z", "server2-data:/data", "server2-access:/run/recarga:ro"]
    ports: ["127.0.0.1:9002:9000"]
    depends_on: {keeper: {condition: service_healthy}, broker: {condition: service_started}}

  server3:
    extends: {file: services.yaml, service: node}
    environment:
      RECARGA_ID: server3
      RECARGA_URL: http://server3:9000
      RECARGA_BROKER: mqtt://server3@broker:1883
      RECARGA_PEERS: server1=http://server1:9000 server2=http://server2:9000
      RECARGA_POINTS: /points/server3.yaml
      RECARGA_WEB_BROKER: ws://localhost:9006 # the web client also subscribes to the public feed
    volumes: ["../data:/points:ro,z", "server3-data:/data", "server3-access:/run/recarga:ro"]
    ports: ["127.0.0.1:9003:9000"]
    depends_on: {keeper: {condition: service_healthy}, broker: {condition: service_started}}

  broker:
    extends: {file: services.yaml, service: broker}
    volumes: ["broker-access:/access:ro"]
    ports: ["127.0.0.1:1889:1884", "127.0.0.1:9006:9001"]
    depends_on: {keeper: {condition: service_healthy}}

  keeper:
    extends: {file: services.yaml, service: keeper}
    environment: {RECARGA_INVITE_URL: "http://localhost:9007/ui/", RECARGA_INVITE_AT: server1} # for `recarga invite`
    command:
      - access
      - /access
      - --node=server1=http://server1:9000
      - --points=server1=/points/server1.yaml
      - --node=server2=http://server2:9000
      - --points=server2=/points/server2.yaml
      - --node=server3=http://server3:9000
      - --points=server3=/points/server3.yaml
      - --token=prometheus=reader
      - --token=client=driver
    volumes:
      - ../data:/points:ro,z
      - keys:/keys
      - broker-access:/access/broker
      - prometheus-access:/access/prometheus
      - client-access:/access/client
      - server1-access:/access/server1
      - server2-access:/access/server2
      - server3-access:/access/server3

  client:
    extends: {file: services.yaml, service: program}
    command: [client]
    environment:
      RECARGA_NODES: http://server1:9000 http://server2:9000 http://server3:9000
      RECARGA_TOKEN_FILE: /run/recarga/token
      TZ: ${TZ:-UTC} # time zone of displayed and entered times
    volumes: ["client-access:/run/recarga:ro"]
    stdin_open: true
    tty: true
    logging: {driver: none} # its output is a terminal's screen codes
    stop_grace_period: 1s # it has no state to save
    healthcheck: # whether a server is reachable
      test: [CMD, python, -m, nodes.healthcheck, "http://server1:9000/readyz"]
      interval: 5s
      timeout: 10s
      start_period: 60s
      retries: 5
    depends_on:
      server1: {condition: service_healthy}
      server2: {condition: service_started}
      server3: {condition: service_started}

  prometheus:
    extends: {file: services.yaml, service: prometheus}
    volumes: ["./monitoring/prometheus.trio.yaml:/etc/prometheus/prometheus.yml:ro,z", "prometheus-access:/run/recarga:ro", "metrics:/prometheus"]

  grafana:
    extends: {file: services.yaml, service: grafana}

volumes:
  server1-data: {}
  server2-data: {}
  server3-data: {}
  server1-access: {}
  server2-access: {}
  server3-access: {}
  broker-access: {}
  prometheus-access: {}
  client-access: {}
  keys: {}
  metrics: {}
