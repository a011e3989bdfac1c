# yaml-language-server: $schema=scenario.schema.json
# Crowds race for a few points, and a node is killed.
name: contention
description: Crowds race for six points, and one of the two nodes is killed.
seed: 1                   # in virtual time, the same seed gives the same run
time:
  duration_s: 30m         # how long drivers keep arriving
  drain_s: 10m            # how long they may go on charging afterwards
  scale: 60               # with --mode local, a minute of the scenario takes a second
network:
  nodes: 2                # servers, called server1 and server2
  points_per_node: 3
  strategy: mailbox       # or row_lock, optimistic; none double-books
fleet:
  vehicles: 40            # ordinary drivers, who search, reserve, charge and leave
  crowds:                 # each crowd is a race: its drivers ask for one point at the same moment
    - {drivers: 10, every_s: 1m}
    - {drivers: 10, every_s: 70s, windows: overlapping}
  classes:
    - lead_s: {uniform: [1m, 10m]}  # how far ahead an ordinary driver reserves
      stay_s: {uniform: [5m, 10m]}
      wanted_wh: 1000
faults:
  - {kind: crash, node: server1, at_s: 12m, for_s: 2m}  # kill -9, and a restart two minutes later
slo:                      # limits, besides the promises that every run audits
  - races > 0                       # the run has really tested contention
  - error_rate < 1 % until 10m      # before the crash; afterwards, errors depend on how long a restart takes
  - {limit: p99(reserve) < 250ms, strict: false}  # only warns: on real processes, it depends on the machine
