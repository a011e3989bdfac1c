# yaml-language-server: $schema=scenario.schema.json
# Power sharing with faulty firmware, for recarga explore.
# Meant for many short runs: recarga explore power_exploration --seeds 1..100
# Each seed draws its faults and the stations' quirks, and whether there is a building's meter or a grid operator.
# A seed may leave out the schedule and the reserved shares, and make the stations DC (sim/scenario/schedules/swarm.py).
name: power_exploration
description: >-
  Six chargers of 16 A share a fuse of 50 A while their node crashes, stations are cut off, and firmware refuses, ignores or loses
  its charging profiles. No circuit may be overloaded.
seed: 1
time:
  start: 2026-05-04T07:00:00Z
  duration_s: 3600
  drain_s: 300
network:
  nodes: 1
  kinds:
    - {share: 1, max_power_w: 11000, connector: IEC_62196_T2, price_per_kwh_minor: 139}
  terms: {no_show_s: 600, early_start_s: 300, late_stop_s: 300, cancel_until_s: 0, min_window_s: 300, max_window_s: 14400}
  power:  # the grid connection that each node's stations share
    per_node: true
    limit_a: 50
    circuits: [{name: wall, limit_a: 20, chargers: [1, 3]}]
    schedule: {07:20-07:30: 36, 07:45-07:55: 36}
    reserved_w: 4140
  stations:
    per_node: 3
    connectors: 2
    pause_s: {exponential: 200}
    energy_wh: {triangular: [1000, 3000, 8000]}
    stay_s: {uniform: [900, 2400]}
    reserve_share: 0.1
    idle_share: 0.1
    idle_s: {uniform: [300, 1800]}
    offline_s: {exponential: 600}
    quirks:  # docs/guides/load_test_with_stations.md
      [rejects-profiles, ignores-profiles, loses-profiles, ignores-after-pause, early-current, profile-times-out,
      stack-level-zero, only-amperes, only-watts, sleeping-cars, samples-from-zero, id-max, id-counter, stale-id, second-stop,
      hangs-up, no-stop, forgets-charge, rejects-stop, own-limit, only-relative, only-defaults, no-replacing, drops-grant,
      ends-at-zero, starts-with-energy, no-register, still-register, wh-as-kwh, odd-samples, rare-readings, all-keys, choosy-cars,
      wipes-queue, restarts-on-setting, samples-nothing, rejects-phases]
  sites:
    - name: Yard  # vehicles at this site get their power limits over HTTP, not OCPP
      chargers: {count: 3, max_power_w: 11000, connector: IEC_62196_T2}
      vehicles_per_h: 5
      power: {limit_w: 15000}
fleet:
  meter_every_s: 60
  classes:
    - {name: van, share: 1, walk_up_share: 1, stay_s: {uniform: [600, 1800]}}
