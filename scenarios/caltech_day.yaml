# yaml-language-server: $schema=scenario.schema.json
# A day of recorded sessions: --set fleet.replay.path=FILE
# Needs an export of ACN-Data (https://ev.caltech.edu/dataset), plain or gzip:
#   recarga run caltech_day --set fleet.replay.path=FILE
name: caltech_day
description: >-
  A real day: every charge at Caltech's workplace chargers on Friday, 14 June 2019, from ACN-Data (Lee, Li and Low, 2019).
  Each becomes a vehicle that reserves its station half an hour ahead for the recorded stay, arrives at the recorded time,
  charges the recorded energy, and then leaves.
seed: 1
# To replay another day, change time.start, fleet.replay.from and fleet.replay.to together.
time:
  start: 2019-06-14T05:00:00-07:00
  duration_s: 68400
  drain_s: 43200
  scale: 1200
network:
  # The stations in the file are assigned to the nodes in turn.
  nodes: 2
  kinds:
    - {max_power_w: 7680, connector: IEC_62196_T1}
  terms: {late_stop_s: 1800}
  area: {lat: 34.137, lon: -118.125, radius_m: 400}
fleet:
  replay:
    format: acn
    from: 2019-06-14T05:00:00-07:00
    to: 2019-06-15T00:00:00-07:00
    reserve_ahead_s: 1800
  meter_every_s: 900
slo:
  - p99(reserve) < 250ms
  - goodput >= 99 %
  - energy_share >= 0.9
