# yaml-language-server: $schema=scenario.schema.json
# The smallest run with all parts, in seconds.
name: smoke
description: The smallest run with all parts, in seconds.
seed: 1
time:
  duration_s: 1200
  scale: 240
network:
  nodes: 2
  points_per_node: 4
fleet:
  vehicles: 60
  crowds: [{drivers: 8, every_s: 2m}] # several drivers ask for one point at once
  classes:
    - stay_s: {uniform: [300, 600]}
      lead_s: {uniform: [0, 600]}
slo:
  # Not strict: with real processes (--mode local), latency depends on the machine.
  - {limit: p99(reserve) < 250ms, strict: false}
  - goodput >= 95 %
