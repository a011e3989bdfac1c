# yaml-language-server: $schema=scenario.schema.json
# Who owes whom? A day of three companies that are partners.
name: companies
description: >-
  Three companies compete in one city and are partners. Drivers know only their own company, and charge wherever a point is
  free, by app or by card. Each company bills its partners, and the audit compares both sides' books.
seed: 1
time:
  start: 2026-05-04T07:00:00-03:00
  time_zone: America/Recife
  duration_s: 43200
tariffs:
  public:
    energy: 1.89
    start_fee: 1.50
    times:
      - {from: "17:30", until: "20:30", energy: 2.49}
    reservation: {no_show_fee: 10}
network:
  nodes: [aurora, brisa-north, brisa-south, coral]
  companies:
    - {name: Aurora, nodes: [aurora], share: 3}
    - {name: Brisa, nodes: [brisa-north, brisa-south], share: 2}
    - {name: Coral, nodes: [coral], share: 1}
  points_per_node: 5
  currency: BRL
  tariff: public
  stations: {per_node: 1, connectors: 2}  # drivers at these stations also use cards
fleet:
  vehicles: 100
  meter_every_s: 600
  classes:
    - {name: local, share: 5, stay_s: {uniform: [2700, 5400]}, wanted_soc: 0.7, wanted_wh: {uniform: [6000, 18000]}, overstay_share: 0}
    - name: traveller
      share: 1
      trip_share: 1
      trip_stops: {uniform: [2, 3]}
      stay_s: {uniform: [1800, 2700]}
      wanted_wh: {uniform: [4000, 10000]}
      overstay_share: 0
