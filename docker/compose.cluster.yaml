# Replaces the trio's Mosquitto by a RabbitMQ cluster of three members (docs/guides/use_a_broker_cluster.md):
#   docker compose -p recarga-trio -f docker/compose.trio.yaml -f docker/compose.cluster.yaml up -d --build
# The service `broker` is the first member, and keeps its published ports.
x-member: &member
  image: ${RECARGA_RABBITMQ_IMAGE:-rabbitmq:4.2}
  restart: unless-stopped
  user: "999:999"
  read_only: true
  cap_drop: [ALL]
  entrypoint: []
  command: [sh, /config/run]
  environment:
    HOME: /var/lib/rabbitmq
    RABBITMQ_CONFIG_FILE: /config/rabbitmq.conf
    RABBITMQ_ENABLED_PLUGINS_FILE: /config/enabled_plugins
  healthcheck:
    test: [CMD, bash, -c, "exec 3<>/dev/tcp/127.0.0.1/1883"]
    interval: 5s
    timeout: 10s
    start_period: 120s
    retries: 5
  depends_on: {keeper: {condition: service_healthy}}

services:
  # Each server begins at another member.
  server1:
    environment:
      RECARGA_BROKER: mqtt://server1@broker:1883 mqtt://server1@broker2:1883 mqtt://server1@broker3:1883
      RECARGA_WEB_BROKER: ws://localhost:9006/ws
  server2:
    environment:
      RECARGA_BROKER: mqtt://server2@broker2:1883 mqtt://server2@broker3:1883 mqtt://server2@broker:1883
      RECARGA_WEB_BROKER: ws://localhost:9006/ws
  server3:
    environment:
      RECARGA_BROKER: mqtt://server3@broker3:1883 mqtt://server3@broker:1883 mqtt://server3@broker2:1883
      RECARGA_WEB_BROKER: ws://localhost:9006/ws

  broker:
    <<: *member
    hostname: broker
    volumes: ["./rabbitmq:/config:ro,z", "broker1-data:/var/lib/rabbitmq"]
  broker2:
    <<: *member
    hostname: broker2
    volumes: ["./rabbitmq:/config:ro,z", "broker2-data:/var/lib/rabbitmq", "broker-access:/access:ro"]
    tmpfs: [/tmp]
    security_opt: ["no-new-privileges:true"]
    logging: &logging {driver: json-file, options: {max-size: 10m, max-file: "3"}}
  broker3:
    <<: *member
    hostname: broker3
    volumes: ["./rabbitmq:/config:ro,z", "broker3-data:/var/lib/rabbitmq", "broker-access:/access:ro"]
    tmpfs: [/tmp]
    security_opt: ["no-new-privileges:true"]
    logging: *logging

volumes:
  broker1-data: {}
  broker2-data: {}
  broker3-data: {}
