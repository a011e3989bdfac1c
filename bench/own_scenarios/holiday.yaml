name: holiday
description: On the first day of the holidays, most drivers book trips along a motorway.
time: {start: 2026-07-04 07:00, time_zone: Europe/Paris, duration_s: 2h}
network:
  nodes: 4
  points: 240
  currency: EUR
  area: {lat: 45.76, lon: 4.84, radius_m: 60000}
  kinds: [{max_power_w: 150000, connector: IEC_62196_T2_COMBO, price_per_kwh_minor: 59}]
fleet:
  vehicles: 400
  classes:
    - {name: family, share: 3, trip_share: 1, stay_s: 25m}
    - {name: local, stay_s: 25m}
