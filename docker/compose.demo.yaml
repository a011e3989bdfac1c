# The trio with a simulated station at every point (`make demo`). It is read after compose.trio.yaml, in a project of its own.
# The stations' energy is invented, so never add this file to a real deployment.
services:
  server1: &sample # load tests may use these nodes
    environment: {RECARGA_SAMPLE: "1"}
  server2: *sample
  server3: *sample

  stations:
    extends: {file: services.yaml, service: program}
    entrypoint: [python, -m, sim.city.charger.demo, /run/recarga/token, /tmp/ready]
    command: [server1=http://server1:9000, server2=http://server2:9000, server3=http://server3:9000]
    volumes: ["stations-access:/run/recarga:ro"]
    healthcheck:
      test: [CMD, test, -e, /tmp/ready]
      interval: 2s
      timeout: 10s
      start_period: 120s
      retries: 5
    depends_on:
      server1: {condition: service_healthy}
      server2: {condition: service_healthy}
      server3: {condition: service_healthy}

  keeper: # the trio's command, with a token for registering the stations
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
      - --token=stations=operator
    volumes: ["stations-access:/access/stations"]

  client: # so that `up -d` returns only when the stations are online
    depends_on: {stations: {condition: service_healthy}}

volumes:
  stations-access: {}
