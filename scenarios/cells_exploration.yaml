# yaml-language-server: $schema=scenario.schema.json
# Searches across tiny map cells, with all faults.
# Meant for many short runs: recarga explore cells_exploration --seeds 1..100
name: cells_exploration
description: >-
  Nine nodes with few points each, so that every search crosses cells, and every death moves some. Operators move points
  from cell to cell.
seed: 1
time:
  start: 2026-05-04T07:00:00Z
  duration_s: 900
  drain_s: 300
network:
  nodes: 9
  points_per_node: 3
  terms: {no_show_s: 180, early_start_s: 180, late_stop_s: 120, cancel_until_s: 0, min_window_s: 60, max_window_s: 3600}
  area: {radius_m: 3000}
fleet:
  vehicles: 30
  popularity_zipf_s: 1
  look_radius_m: 2000
  meter_every_s: 120
  classes:
    - name: commuter
      share: 1
      lead_s: {uniform: [0, 300]}
      stay_s: {uniform: [120, 300]}
      patience_s: {uniform: [0, 600]}
      think_s: {exponential: 10}
      walk_up_share: 0.2
      no_show_share: 0.1
      cancel_share: 0.2
client: {timeout_ms: 3000, retries_max: 4, tab_share: 0.4}
virtual:
  relocations_per_hour: 40
  # Keeps the map cells and the booking directory in use even with fewer nodes, as in --set network.nodes=6.
  limits: {small_network_nodes: 2}
