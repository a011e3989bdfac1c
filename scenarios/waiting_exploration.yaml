# yaml-language-server: $schema=scenario.schema.json
# Waiting lists under all faults, for recarga explore.
# Meant for many short runs: recarga explore waiting_exploration --seeds 1..100
# Each seed draws its own faults, network, disks, clocks and limits (sim/scenario/schedules/swarm.py).
name: waiting_exploration
description: >-
  Drivers wait in line at full sites and for single points, while others name a point, come without a reservation, move their
  window or plan a trip. Points fail, are repaired and are retired. Nobody may be passed over or stranded, and unused bookings from the line are free.
seed: 1
time:
  start: 2026-05-04T07:00:00Z
  duration_s: 2700
  drain_s: 900
tariffs:
  public:
    energy: 0.49
    reservation: {fee: 0.30, no_show_fee: 2}
network:
  nodes: 2
  points_per_node: 1
  currency: EUR
  tariff: public
  terms: {no_show_s: 120, early_start_s: 120, late_stop_s: 60, cancel_until_s: 120, min_window_s: 60, max_window_s: 3600}
  area: {radius_m: 1000}
  stations: {failures_per_hour: 4} # South's chargers break, also during charges, and are repaired
  sites:
    - {name: North, node: server1, chargers: {count: 3, max_power_w: 22000, connector: IEC_62196_T2}}
    - {name: South, node: server2, chargers: {count: 2, max_power_w: 22000, connector: IEC_62196_T2, ocpp: "1.6"}}
fleet:
  vehicles: 100
  look_radius_m: 5000
  meter_every_s: 240
  classes:
    - name: waiter
      share: 5
      asks_for: line
      walk_up_share: 0.4
      lead_s: {uniform: [0, 600]}
      stay_s: {uniform: [120, 600]}
      patience_s: {uniform: [60, 900]}
      lateness_s: {triangular: [-120, 0, 150]}
      no_show_share: 0.2
      cancel_share: 0.2
      move_share: 0.2
    - name: asker
      share: 1
      asks_for: site
      lead_s: {uniform: [0, 300]}
      stay_s: {uniform: [120, 400]}
      cancel_share: 0.3
    - name: planner # books early and changes the time, which may need another point
      share: 2
      asks_for: site
      lead_s: {uniform: [900, 1200]}
      stay_s: {uniform: [120, 400]}
      move_share: 1
    - name: rival
      share: 3
      insists_share: 0.7
      watch_share: 0.7
      walk_up_share: 0.3
      lead_s: {uniform: [0, 200]}
      stay_s: {uniform: [90, 300]}
      attempts_max: 8
      cancel_share: 0.3
      move_share: 0.3
    - name: traveller
      share: 1
      trip_share: 1
      trip_stops: 2
      trip_drive_s: {uniform: [0, 120]}
      lead_s: {uniform: [0, 600]}
      stay_s: {uniform: [60, 180]}
virtual: {retirements_per_hour: 8, hoarding_per_hour: 120}
client: {timeout_ms: 3000, retries_max: 4}
