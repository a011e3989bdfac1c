# yaml-language-server: $schema=scenario.schema.json
# The concurrency strategies compared, for recarga sweep.
name: strategies
description: >-
  Compares the concurrency strategies (docs/explanation/concurrency.md). Two nodes with two points each; crowds of drivers want one
  point at the same moment, for the same window, for overlapping windows, or for separate windows, which could all be granted.
seed: 1
time:
  start: 2026-05-04T17:00:00Z
  duration_s: 900
  drain_s: 1800
network:
  nodes: 2
  points_per_node: 2
  strategy: mailbox
  kinds:
    - {max_power_w: 120000, connector: IEC_62196_T2_COMBO, price_per_kwh_minor: 219}
  terms: {no_show_s: 300, early_start_s: 300, late_stop_s: 300, cancel_until_s: 0, min_window_s: 60}
fleet:
  vehicles: 10
  crowds_per_hour: 400
  crowd_size: 16
  look_radius_m: 20000
  # Nearly all crowds want the same point.
  popularity_zipf_s: 3
  classes:
    - name: driver
      lead_s: {uniform: [0, 600]}
      stay_s: {uniform: [300, 900]}
      cancel_share: 0
      lateness_s: 0
client: {timeout_ms: 10000}
virtual:
  # From a local NVMe disk to the network disk of a rented server.
  fsync_ms: {uniform: [0.3, 3]}
sweep:
  set:
    virtual.crowd_size: [4, 8, 16, 32]    # the other name of fleet.crowd_size, under which programs read sweep.csv
    network.strategy: [mailbox, row_lock, optimistic, none]
  replications: 5
  warm_up: none
