name: wallboxes
description: A utility's 60 wallboxes report their meters for three hours, and some lose their connection.
time: {start: 2026-11-10 17:00, time_zone: Europe/Berlin, duration_s: 3h}
network:
  nodes: 2
  points_per_node: 5
  currency: EUR
  stations: {per_node: 30, connectors: 1, ocpp201_share: 0.4, breaks_per_hour: 0.3, stay_s: 1h}
fleet: {vehicles: 20}
