name: retail
description: Two supermarkets bill a Saturday by a tariff with a peak price, an idle fee and a price for members.
time: {start: 2026-03-14 08:00, time_zone: Europe/Lisbon, duration_s: 12h}
tariffs:
  standard:
    energy: 0.49
    times: [{from: "11:00", until: "14:00", energy: 0.59}]
    idle: {after_min: 10, per_min: 0.1}
    groups: {members: loyal}
  loyal: {energy: 0.35}
network:
  nodes: 2
  currency: EUR
  tariff: standard
  sites:
    - {name: Centre, node: server1, chargers: 20, vehicles_per_h: 30}
    - {name: Ring road, node: server2, chargers: 20, vehicles_per_h: 30}
fleet:
  classes:
    - {name: member, group: members, stay_s: {uniform: [20m, 50m]}}
    - {name: guest, share: 2, walk_up_share: 0.7, stay_s: {uniform: [20m, 50m]}}
