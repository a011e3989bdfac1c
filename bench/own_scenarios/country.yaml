name: country
description: A national network of 12,000 points serves a quiet half hour.
time: {start: 2026-02-03 12:00, time_zone: Europe/Warsaw, duration_s: 30m}
network:
  nodes: 4
  points: 12000
  currency: PLN
  area: {lat: 52.1, lon: 19.4, radius_m: 200000}
fleet:
  vehicles: 500
  look_radius_m: 20000
