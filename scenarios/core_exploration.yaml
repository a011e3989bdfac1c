# yaml-language-server: $schema=scenario.schema.json
# Short seeds whose faults are aimed at moments.
# Meant for many short runs: recarga explore core_exploration --seeds 1..100
# Each seed draws its own faults, disks, limits and clients (sim/scenario/schedules/short_seeds.py says which, and how strong).
name: core_exploration
description: >-
  Two busy minutes on three nodes, with windows of seconds. Faults are aimed at the moments in which bugs show: between a commit
  and its response, between the phases of a trip, during a snapshot, and just before a timer is due.
seed: 1
time:
  start: 2026-05-04T07:00:00Z
  duration_s: 120
  drain_s: 60
network:
  nodes: 3
  points_per_node: 3
  kinds:
    - {share: 2, max_power_w: 22000, connector: IEC_62196_T2, price_per_kwh_minor: 139}
    # At 250 cents per kWh every fourth bill ends in exactly half a cent, which shows rounding errors.
    - {share: 1, max_power_w: 120000, connector: IEC_62196_T2_COMBO, price_per_kwh_minor: 250}
  terms:
    {no_show_s: 15, early_start_s: 15, late_stop_s: 10, cancel_until_s: 0, min_window_s: 10, max_window_s: 600,
    max_reservations: 2}
  area: {radius_m: 2000}
fleet:
  vehicles: 17
  popularity_zipf_s: 1
  candidates: 6
  look_radius_m: 2500
  meter_every_s: 15
  classes:
    - name: commuter
      share: 4
      lead_s: {uniform: [2, 40]}
      stay_s: {uniform: [15, 45]}
      patience_s: {uniform: [0, 120]}
      think_s: {exponential: 2}
      lateness_s: {triangular: [-20, 0, 20]}
      walk_up_share: 0.2
      open_ended_share: 0.3
      insists_share: 0.2
      no_show_share: 0.2
      cancel_share: 0.2
      move_share: 0.3
      overstay_share: 0.25
    - name: traveller
      share: 4
      trip_share: 1
      trip_stops: {uniform: [1, 4]}
      trip_drive_s: {uniform: [0, 10]}
      trip_any_of_share: 0.4
      trip_near_share: 0.15
      trip_give_back_share: 0.2
      lead_s: {uniform: [5, 60]}
      stay_s: {uniform: [10, 25]}
      patience_s: {uniform: [30, 120]}
      think_s: {exponential: 2}
      lateness_s: {triangular: [-20, 0, 20]}
      no_show_share: 0.2
      cancel_share: 0.35
      overstay_share: 0.2
    - name: absentee
      # Books for a time at which the others have left, so that only a timer can free the point.
      share: 1
      lead_s: {uniform: [120, 240]}
      stay_s: {uniform: [15, 45]}
      walk_up_share: 0
      no_show_share: 1
      cancel_share: 0
client: {timeout_ms: 3000, retries_max: 4, tab_share: 0.3}
random_faults:
  aimed: {per_hour: 180}
