# yaml-language-server: $schema=scenario.schema.json
# Charging stations that speak OCPP, for recarga explore.
# Meant for many short runs: recarga explore stations --seeds 1..100
# Each seed draws what happens to stations and which quirks they have, beside its faults, network, disks,
# clocks and limits (sim/scenario/schedules/swarm.py).
name: stations
description: >-
  Charging stations report to their nodes by OCPP while connections break, stations are offline for hours or restart,
  firmware deviates from the standard, and nodes crash. Every watt-hour has to be billed once.
seed: 1
time:
  start: 2026-05-04T07:00:00Z
  duration_s: 10800
  drain_s: 600
network:
  nodes: 2
  points_per_node: 3
  terms: {no_show_s: 600, early_start_s: 300, late_stop_s: 300, cancel_until_s: 0, min_window_s: 300, max_window_s: 14400}
  stations:
    per_node: 1
    connectors: 2
    pause_s: {exponential: 300}
    energy_wh: {triangular: [1000, 3000, 12000]}
    idle_share: 0.1
    quirks:  # docs/guides/load_test_with_stations.md
      [samples-from-zero, start-from-zero, id-max, id-minus-one, id-zero, id-counter, id-truncated, refused-without-id, stale-id,
      second-stop, hangs-up, no-stop, forgets-charge, rejects-stop, fails-stop, ignores-stop, stop-times-out,
      rejects-reservation, broken-json, rejects-profiles, ignores-profiles, loses-profiles, ignores-after-pause, early-current,
      profile-times-out, stack-level-zero, only-amperes, only-watts, sleeping-cars, clock-set-late, own-limit, only-relative,
      only-defaults, no-replacing, drops-grant, ends-at-zero, starts-with-energy, no-register, still-register, wh-as-kwh,
      odd-samples, rare-readings, all-keys, choosy-cars, wipes-queue, restarts-on-setting, samples-nothing, rejects-phases,
      kwh-as-wh]
fleet:
  vehicles: 4
