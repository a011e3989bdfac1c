# yaml-language-server: $schema=scenario.schema.json
# Few points, many drivers, all faults, for recarga explore.
# Meant for many short runs: recarga explore exploration --seeds 1..100
# Each seed draws its own faults, network, disks, clocks and limits (sim/scenario/schedules/swarm.py says which, and how strong).
name: exploration
description: >-
  Few points, many drivers, short windows, and everything that drivers do: they move, cancel, don't come, come late, stay too
  long, come without a reservation, and want the same charger. Small, so that a seed takes seconds, and contended all the
  time.
seed: 1
time:
  start: 2026-05-04T07:00:00Z
  duration_s: 5400
  drain_s: 1200
network:
  nodes: 4
  points_per_node: 3
  kinds:
    - {share: 2, max_power_w: 22000, connector: IEC_62196_T2, price_per_kwh_minor: 139}
    # At 250 cents per kWh every fourth bill ends in exactly half a cent, which shows rounding errors.
    - {share: 1, max_power_w: 120000, connector: IEC_62196_T2_COMBO, price_per_kwh_minor: 250}
  terms: {no_show_s: 180, early_start_s: 180, late_stop_s: 120, cancel_until_s: 0, min_window_s: 60, max_window_s: 3600}
  # A small area, so that a search finds most points.
  area: {radius_m: 2000}
fleet:
  vehicles: 150
  arrivals:
    - {from_s: 0, weight: 2}
    - {from_s: 1200, weight: 4}
    - {from_s: 3000, weight: 1}
  popularity_zipf_s: 1.2
  candidates: 6
  look_radius_m: 2500
  meter_every_s: 120
  classes:
    - name: commuter
      share: 3
      lead_s: {uniform: [0, 900]}
      stay_s: {triangular: [240, 600, 1200]}
      patience_s: {uniform: [0, 1200]}
      attempts_max: 8
      think_s: {exponential: 10}
      walk_up_share: 0.1
      no_show_share: 0.15
      cancel_share: 0.15
      move_share: 0.3
      lateness_s: {triangular: [-240, 0, 240]}
      overstay_share: 0.25
    - name: believer
      share: 1
      insists_share: 1
      lead_s: {uniform: [0, 300]}
      stay_s: {uniform: [120, 400]}
      patience_s: {uniform: [300, 2400]}
      attempts_max: 12
      think_s: {exponential: 15}
      walk_up_share: 0
      no_show_share: 0.1
      cancel_share: 0.2
      overstay_share: 0.2
    - name: stray
      share: 1
      walk_up_share: 0.8
      open_ended_share: 0.5
      stay_s: {uniform: [120, 600]}
      attempts_max: 5
      overstay_share: 0.3
client: {timeout_ms: 3000, retries_max: 4}
