name: airport
description: Taxis wait in line for an airport's twelve fast chargers.
time: {start: 2026-09-21 05:00, time_zone: Europe/Madrid, duration_s: 8h}
network:
  nodes: 1
  currency: EUR
  sites:
    - {name: Airport, chargers: {count: 12, max_power_w: 150000}, vehicles_per_h: 40}
fleet:
  classes:
    - {name: taxi, asks_for: line, lead_s: {uniform: [0, 10m]}, stay_s: {uniform: [15m, 25m]}, patience_s: 45m}
