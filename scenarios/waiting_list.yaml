# yaml-language-server: $schema=scenario.schema.json
# What a waiting list would gain at six points.
# 'recarga sweep waiting_list' compares three things that drivers can ask for. Queueing theory predicts these shares served:
#   one random point   54.5 %   Erlang B with one server
#   the site           80.8 %   Erlang B with six servers
#   a place in line    91.6 %   M/M/6 with a fixed patience
name: waiting_list
description: >-
  What would a waiting list gain? Six points at one site, 2.5 drivers an hour who stay for two hours on average. They ask once,
  and would wait for an hour.
seed: 1

time:
  start: 2026-05-04T00:00:00Z
  duration_s: 2880000              # 800 hours, for about 2,000 vehicles
  drain_s: 86400

network:
  nodes: 1
  terms: {min_window_s: 1, max_window_s: 604800, late_stop_s: 0}    # so that every stay is allowed
  sites:
    - name: Yard
      chargers: {count: 6, max_power_w: 11000, connector: Type 2}
      vehicles_per_h: 2.5

fleet:
  popularity_zipf_s: 0             # all points are equally popular
  meter_every_s: 86400
  classes:
    - name: driver
      asks_for: line               # a place on the waiting list; or site (any point of the site), or point (one point)
      insists_share: 1             # with asks_for: point, a driver tries one random point, without a search
      attempts_max: 1
      patience_s: 3600
      stay_s: {exponential: 7200}
      leaves_when_full: false
      lead_s: 0
      lateness_s: 0
      walk_up_share: 0
      no_show_share: 0
      cancel_share: 0
      overstay_share: 0

sweep:
  set: {fleet.classes.0.asks_for: [point, site, line]}
  replications: 10
