# Every vehicle reserves a minute at a random point, and cancels it. The benchmark sets rate and duration.
name: generator
seed: 1
time: {duration_s: 10, drain_s: 5, scale: 1}
network: {nodes: [server1]}
fleet:
  vehicles: 1000
  popularity_zipf_s: 0
  classes:
    - lead_s: 0.02
      stay_s: 60
      patience_s: 1
      attempts_max: 1
      think_s: 0
      insists_share: 1
      cancel_share: 1
      walk_up_share: 0
