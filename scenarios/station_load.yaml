# yaml-language-server: $schema=scenario.schema.json
# 200 charging stations as load on any OCPP central system.
name: station_load
description: >-
  Stations connect one after the other, charge with cards, and send a meter value every ten seconds. After a minute all lose
  their network for five seconds, and come back at once.
seed: 1
time:
  duration_s: 90
  drain_s: 10
  scale: 1
network:
  nodes: 1
  points_per_node: 1
  stations:
    per_node: 200
    connectors: 2
    ocpp201_share: 0  # the share of stations that speak OCPP 2.0.1 instead of 1.6
    ramp_s: 30
    storms:
      - {at_s: 60, for_s: 5}
    cards_only: true
    pause_s: {exponential: 15}
    energy_wh: {uniform: [1000, 2000]}
fleet:
  vehicles: null  # no vehicles: only the stations make load
  meter_every_s: 10
slo:
  - p99(ocpp.latency_ms) < 1000
  - ocpp.errors <= 1 % * ocpp.calls
  - ocpp.recovery_s < 30
