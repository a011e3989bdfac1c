# yaml-language-server: $schema=scenario.schema.json
# 500 drivers ask for one point at the same moment.
name: stampede
description: 500 drivers ask for one point at the same moment, and smaller crowds ask for overlapping times.
time: {duration_s: 30s}
network: {nodes: 2, points_per_node: 1}
fleet:
  crowds:
    - {drivers: 500, point: server1.p1, at_s: 5s}
    - {drivers: 20, at_s: 10s, every_s: 2s, windows: overlapping}
slo: [double_bookings == 0, races >= 10]
sweep:
  set:
    fleet.crowds.0.drivers: [10, 50, 100, 250, 500]
    network.strategy: [mailbox, row_lock, optimistic, none]
    fleet.crowds.0.every_s: [2.5]  # ten crowds of that size
    fleet.crowds.1.drivers: [1]    # and no other races
  replications: 3
