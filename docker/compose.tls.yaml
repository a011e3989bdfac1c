# TLS for the trio, with a test certificate authority (docs/guides/add_a_proxy_and_tls.md):
#   docker compose -p recarga-trio -f docker/compose.trio.yaml -f docker/compose.tls.yaml up -d --build
# With Compose 1, run `make image` first.
services:
  ca: # creates missing certificates, then exits
    extends: {file: services.yaml, service: program}
    restart: "no"
    user: "0:0" # to give each private key to the user that reads it
    cap_add: [CHOWN, DAC_OVERRIDE]
    entrypoint: [sh, -ec]
    command:
      - recarga dev-ca /tls server1 server2 server3 broker; chown -R 10001 /tls/server?; chown -R 1883 /tls/broker
    healthcheck: {disable: true}
    volumes: ["ca-tls:/tls", "server1-tls:/tls/server1", "server2-tls:/tls/server2", "server3-tls:/tls/server3", "broker-tls:/tls/broker"]

  server1:
    environment:
      RECARGA_URL: https://server1:9000
      RECARGA_PEERS: server2=https://server2:9000 server3=https://server3:9000
      RECARGA_BROKER: mqtts://server1@broker:1883
      RECARGA_WEB_BROKER: wss://localhost:9006
      RECARGA_TLS_CERT: /tls/cert.pem
      RECARGA_TLS_KEY: /tls/key.pem
      SSL_CERT_FILE: /tls/ca.pem
    volumes: ["server1-tls:/tls:ro"]
    depends_on: {ca: {condition: service_completed_successfully}}

  server2:
    environment:
      RECARGA_URL: https://server2:9000
      RECARGA_PEERS: server1=https://server1:9000 server3=https://server3:9000
      RECARGA_BROKER: mqtts://server2@broker:1883
      RECARGA_WEB_BROKER: wss://localhost:9006
      RECARGA_TLS_CERT: /tls/cert.pem
      RECARGA_TLS_KEY: /tls/key.pem
      SSL_CERT_FILE: /tls/ca.pem
    volumes: ["server2-tls:/tls:ro"]
    depends_on: {ca: {condition: service_completed_successfully}}

  server3:
    environment:
      RECARGA_URL: https://server3:9000
      RECARGA_PEERS: server1=https://server1:9000 server2=https://server2:9000
      RECARGA_BROKER: mqtts://server3@broker:1883
      RECARGA_WEB_BROKER: wss://localhost:9006
      RECARGA_TLS_CERT: /tls/cert.pem
      RECARGA_TLS_KEY: /tls/key.pem
      SSL_CERT_FILE: /tls/ca.pem
    volumes: ["server3-tls:/tls:ro"]
    depends_on: {ca: {condition: service_completed_successfully}}

  broker:
    command:
      - sh
      - -c
      - >-
        sed 's|^listener .*|&\ncertfile /tls/cert.pem\nkeyfile /tls/key.pem|' /mosquitto/config/mosquitto.conf > /tmp/mosquitto.conf
        && exec sh /mosquitto/config/run /tmp/mosquitto.conf
    volumes: ["broker-tls:/tls:ro"]
    healthcheck:
      test: [CMD-SHELL, "mosquitto_sub -h localhost -p 1883 --cafile /tls/ca.pem -t '$$SYS/broker/uptime' -C 1 -W 3 >/dev/null"]
    depends_on: {ca: {condition: service_completed_successfully}}

  keeper:
    command:
      - access
      - /access
      - --node=server1=https://server1:9000
      - --points=server1=/points/server1.yaml
      - --node=server2=https://server2:9000
      - --points=server2=/points/server2.yaml
      - --node=server3=https://server3:9000
      - --points=server3=/points/server3.yaml
      - --token=prometheus=reader
      - --token=client=driver
    environment: {SSL_CERT_FILE: /tls/ca/ca.pem, RECARGA_INVITE_URL: "https://localhost:9007/ui/"}
    volumes: ["ca-tls:/tls:ro"]
    depends_on: {ca: {condition: service_completed_successfully}}

  client:
    environment:
      RECARGA_NODES: https://server1:9000 https://server2:9000 https://server3:9000
      SSL_CERT_FILE: /tls/ca/ca.pem
    volumes: ["ca-tls:/tls:ro"]
    healthcheck:
      test: [CMD, python, -m, nodes.healthcheck, "https://server1:9000/readyz"]

  prometheus:
    volumes: ["./monitoring/prometheus.trio.tls.yaml:/etc/prometheus/prometheus.yml:ro,z", "ca-tls:/tls:ro"]

volumes:
  ca-tls: {}
  server1-tls: {}
  server2-tls: {}
  server3-tls: {}
  broker-tls: {}
