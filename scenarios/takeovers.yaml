# yaml-language-server: $schema=scenario.schema.json
# Standby takeovers and archiving, for recarga explore.
# Meant for many short runs: recarga explore takeovers --seeds 1..100
# Each seed draws its takeovers, its other faults, and the stations' quirks (sim/scenario/schedules/swarm.py).
name: takeovers
description: >-
  Serving processes are killed, stopped and frozen, and standbys take over, while stations share a fuse, drivers plan trips and
  bills are issued. A frozen process wakes beside its successor, and must grant nothing. History moves to the archive after
  two minutes.
seed: 1
time:
  start: 2026-05-31T23:56:00Z
  time_zone: UTC
  duration_s: 450
  drain_s: 120
tariffs:
  public:
    energy: 0.589
    start_fee: 0.49
    times:
      - {from: "23:58", until: "00:02", energy: 0.289}
    idle: {after_min: 2, per_min: 0.10}
    reservation: {fee: 0.30, no_show_fee: 2}
    vat: 19
    tax_included: true
network:
  nodes: 2
  keep_history_s: 120
  currency: EUR
  tariff: public
  sites:  # vehicles at these sites report over HTTP, not OCPP
    - {name: North, node: server1, chargers: {count: 3, max_power_w: 11000, connector: IEC_62196_T2}}
    - {name: South, node: server2, chargers: {count: 3, max_power_w: 11000, connector: IEC_62196_T2}}
  kinds:
    - {share: 1, max_power_w: 11000, connector: IEC_62196_T2}
  terms: {no_show_s: 180, early_start_s: 180, late_stop_s: 120, cancel_until_s: 0, min_window_s: 60, max_window_s: 14400}
  power: {per_node: true, limit_a: 25}  # each node's stations share 25 A, too little for all cars
  stations:
    per_node: 2
    connectors: 2
    pause_s: {exponential: 100}
    energy_wh: {triangular: [1000, 1200, 2000]}
    stay_s: {uniform: [400, 1200]}
    offline_s: {exponential: 300}
    quirks:  # docs/guides/load_test_with_stations.md
      [samples-from-zero, id-max, id-counter, stale-id, second-stop, hangs-up, no-stop, forgets-charge, rejects-stop,
      rejects-profiles, ignores-profiles, loses-profiles, early-current, profile-times-out, only-amperes, sleeping-cars]
fleet:
  vehicles: 16
  look_radius_m: 20000
  meter_every_s: 90
  classes:
    - name: traveller
      share: 1
      trip_share: 1
      trip_stops: {uniform: [2, 3]}
      trip_drive_s: {uniform: [0, 120]}
      lead_s: {uniform: [0, 300]}
      stay_s: {uniform: [60, 180]}
      patience_s: {uniform: [300, 900]}
      cancel_share: 0.2
    - name: local
      share: 1
      lead_s: {uniform: [0, 300]}
      stay_s: {uniform: [90, 300]}
      no_show_share: 0.15
      cancel_share: 0.15
      move_share: 0.3
client: {timeout_ms: 3000, retries_max: 4}
random_faults:
  takeover: {per_hour: 80, for_s: {lognormal: [20, 0.8]}}
  failover: {per_hour: 2, for_s: {uniform: [1, 30]}}
