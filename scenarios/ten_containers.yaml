# yaml-language-server: $schema=scenario.schema.json
# Ten nodes and all five faults of --mode compose.
name: ten_containers
description: Ten nodes keep their promises while containers are killed, frozen and cut off.
seed: 1
time:
  duration_s: 30m
  scale: 20               # on containers, the run takes about three minutes
network:
  nodes: 10
  points_per_node: 4
  container_cpus: 1       # for each node, and for the broker
fleet:
  vehicles: 100
  crowds_per_hour: 40
  crowd_size: 6
  classes:
    - lead_s: {uniform: [1m, 10m]}
      stay_s: {uniform: [5m, 10m]}
      wanted_wh: 1000
      trip_share: 0.2
faults:
  - {kind: crash, node: server1, at_s: 5m, for_s: 2m}
  - {kind: pause, node: server2, at_s: 10m, for_s: 2m}
  - {kind: broker_crash, at_s: 14m, for_s: 2m}
  - {kind: partition, groups: [[vehicles, broker], [server9, server10]], at_s: 19m, for_s: 3m} # other nodes are in the first group
  - {kind: broker_pause, at_s: 25m, for_s: 2m}
slo:
  - goodput >= 70 %
