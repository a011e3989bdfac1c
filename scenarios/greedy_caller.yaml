# yaml-language-server: $schema=scenario.schema.json
# One greedy caller beside ordinary drivers.
# The greedy caller stays within the rate limit, and takes as much of the core as it gets (docs/explanation/fairness.md).
#   recarga run greedy_caller                                    passes
#   recarga run greedy_caller --planted fairness-switched-off    fails
# The scenario runs in virtual time only. In real time, the large responses would hold up the load generator itself.
name: greedy_caller
description: >-
  Can one caller hold up the others? A greedy caller lists 1,000 points 100 times at once, several times, while ordinary
  drivers search and reserve at the same node.
seed: 1
time:
  duration_s: 60
  drain_s: 0
network:
  nodes: 1
  points_per_node: 1000
fleet:
  # About three bursts, at random times. Each is over a second of the node's work, and meets about ten drivers.
  greedy_bursts_per_hour: 180
  greedy_burst_size: 100
  vehicles: 400
  popularity_zipf_s: 0
  classes:
    # These drivers search, reserve for a later hour, and cancel when the run ends.
    - name: planner
      lead_s: {uniform: [3600, 86400]}
      stay_s: 1800
      walk_up_share: 0
      cancel_share: 1
client:
  # The last list of a burst waits for all the others.
  timeout_ms: 10000
slo:
  # The greedy caller's own requests don't count. Drivers search first, so without fairness mostly their searches wait.
  - p99(read) < 100ms
  - p99(reserve) < 100ms
