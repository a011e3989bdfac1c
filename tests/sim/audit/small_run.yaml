name: small_run
description: Few drivers who make every kind of request, so that a run is audited in a tenth of a second.
time: {duration_s: 120, drain_s: 60}
network:
  nodes: 2
  points_per_node: 2
  terms: {no_show_s: 15, early_start_s: 15, late_stop_s: 10, cancel_until_s: 0, min_window_s: 10, max_window_s: 600}
  area: {radius_m: 500}
  sites:
    - {name: North, node: server1, chargers: {count: 1, max_power_w: 22000, connector: IEC_62196_T2}}
fleet:
  vehicles: 20
  meter_every_s: 15
  classes:
    - name: commuter
      lead_s: {uniform: [10, 40]}
      stay_s: {uniform: [20, 40]}
      patience_s: 60
      think_s: 2
      lateness_s: {uniform: [-10, 10]}
      walk_up_share: 0.3
      open_ended_share: 0.7
      cancel_share: 0.3
      move_share: 0.7
    - {name: waiter, asks_for: line, lead_s: 15, stay_s: 30, patience_s: 60, lateness_s: 0, cancel_share: 0.5}
    - {name: traveller, trip_share: 1, trip_stops: 2, trip_drive_s: 5, lead_s: 30, stay_s: 15, lateness_s: 0, cancel_share: 0.5}
client: {timeout_ms: 3000, retries_max: 4, tab_share: 0.5}
virtual: {cpu: none, retirements_per_hour: 40, nuisance_per_hour: 240, point_reads_per_hour: 300}
