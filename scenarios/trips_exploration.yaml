# yaml-language-server: $schema=scenario.schema.json
# Trips over many nodes, random faults, for recarga explore.
# Meant for many short runs: recarga explore trips_exploration --seeds 1..100
# Each seed draws its own faults, network, disks, clocks and limits (sim/scenario/schedules/swarm.py says which, and how strong).
name: trips_exploration
description: >-
  Few points on many nodes, and drivers who want several of them in one trip, all or none, while everything fails. They ask
  for one to six stops, name a point, several points or a place, move a stop that is taken, cancel the trip or one stop of
  it, come, stay too long, or don't come. Others want the same points one by one.
seed: 1
time:
  start: 2026-05-04T07:00:00Z
  duration_s: 2700
  drain_s: 1200
network:
  nodes: 5
  points_per_node: 2
  kinds:
    - {share: 2, max_power_w: 22000, connector: IEC_62196_T2, price_per_kwh_minor: 139}
    # At 250 cents per kWh every fourth bill ends in exactly half a cent, which shows rounding errors.
    - {share: 1, max_power_w: 120000, connector: IEC_62196_T2_COMBO, price_per_kwh_minor: 250}
  terms:
    {no_show_s: 180, early_start_s: 180, late_stop_s: 120, cancel_until_s: 0, min_window_s: 60, max_window_s: 3600,
    max_reservations: 3, max_reserved_s: 900}
  # A small area, so that a search finds most points.
  area: {radius_m: 2000}
fleet:
  vehicles: 70
  arrivals:
    - {from_s: 0, weight: 2}
    - {from_s: 600, weight: 4}
    - {from_s: 1500, weight: 1}
  popularity_zipf_s: 0.7
  candidates: 6
  look_radius_m: 1500
  meter_every_s: 180
  classes:
    - name: traveller
      share: 4
      trip_share: 1
      trip_stops: {uniform: [0.6, 4.4], at_least: 1}
      trip_drive_s: {uniform: [0, 240]}
      trip_any_of_share: 0.4
      trip_near_share: 0.15
      trip_give_back_share: 0.2
      lead_s: {uniform: [0, 900]}
      stay_s: {triangular: [90, 180, 480]}
      patience_s: {uniform: [300, 1800]}
      attempts_max: 8
      think_s: {exponential: 10}
      no_show_share: 0.15
      cancel_share: 0.2
      lateness_s: {triangular: [-240, 0, 240]}
      overstay_share: 0.2
    - name: far
      share: 1
      trip_share: 1
      trip_stops: {uniform: [4, 6]}
      trip_drive_s: {constant: 0}
      trip_any_of_share: 0.5
      trip_near_share: 0.1
      trip_give_back_share: 0.3
      lead_s: {uniform: [0, 300]}
      stay_s: {uniform: [60, 120]}
      patience_s: {uniform: [600, 1800]}
      attempts_max: 12
      think_s: {exponential: 10}
      cancel_share: 0.3
      no_show_share: 0.1
    - name: planner
      # Every stop names a place instead of a point, so the request has to name the node that coordinates the trip.
      share: 1
      trip_share: 1
      trip_stops: {uniform: [1, 3]}
      trip_drive_s: {uniform: [0, 120]}
      trip_near_share: 1
      lead_s: {uniform: [0, 600]}
      stay_s: {uniform: [60, 300]}
      patience_s: {uniform: [300, 1800]}
      cancel_share: 0.2
    - name: local
      share: 2
      lead_s: {uniform: [0, 600]}
      stay_s: {uniform: [120, 480]}
      patience_s: {uniform: [0, 1200]}
      attempts_max: 6
      think_s: {exponential: 10}
      no_show_share: 0.15
      cancel_share: 0.15
      move_share: 0.5
      overstay_share: 0.2
client: {timeout_ms: 3000, retries_max: 4}
