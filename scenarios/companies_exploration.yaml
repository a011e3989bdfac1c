# yaml-language-server: $schema=scenario.schema.json
# Bills between partners, all faults, for recarga explore.
# Meant for many short runs: recarga explore companies_exploration --seeds 1..100
# Each seed draws its faults, the stations' quirks, and operators who end agreements and correct bills (sim/scenario/schedules/swarm.py).
name: companies_exploration
description: >-
  Drivers of three companies reserve, plan trips and show cards at their partners' points, across the end of a month. Operators
  correct bills and end agreements while nodes crash and standbys take over. Both sides' books have to agree, and no partner may
  learn a name.
seed: 1
time:
  start: 2026-05-31T23:45:00Z
  time_zone: UTC
  duration_s: 1800
  drain_s: 400
tariffs:
  public:
    energy: 0.589
    start_fee: 0.49
    times:
      - {from: "23:55", until: "00:05", energy: 0.289}
    idle: {after_min: 2, per_min: 0.10}
    reservation: {fee: 0.30, no_show_fee: 2}
    vat: 19
    tax_included: true
    groups: {staff: cheap}
  cheap: {energy: 0.25}
network:
  nodes: [a, b1, b2, c]
  companies:
    - {name: Aurora, nodes: [a], partners: [Brisa, Coral]}
    - {name: Brisa, nodes: [b1, b2], share: 2}
    - {name: Coral, nodes: [c]}
  keep_history_s: 600
  currency: EUR
  tariff: public
  sites:  # vehicles at these sites report over HTTP, not OCPP
    - {name: Airport, node: a, chargers: {count: 2, max_power_w: 22000}}
    - {name: Beach, node: b1, chargers: {count: 2, max_power_w: 22000}}
    - {name: Bridge, node: b2, chargers: {count: 1, max_power_w: 22000}}
    - {name: Centre, node: c, chargers: {count: 2, max_power_w: 22000, tariff: none, price_per_kwh_minor: 45}}
  kinds:
    - {share: 1, max_power_w: 11000, connector: IEC_62196_T2}
  terms: {no_show_s: 180, early_start_s: 180, late_stop_s: 120, cancel_until_s: 0, min_window_s: 60, max_window_s: 14400}
  stations:
    per_node: 1
    connectors: 2
    pause_s: {exponential: 100}
    energy_wh: {triangular: [1000, 1100, 1500]}
    stay_s: {uniform: [200, 700]}
    reserve_share: 0.15
    offline_s: {exponential: 300}
    quirks:  # docs/guides/load_test_with_stations.md
      [samples-from-zero, id-counter, refused-without-id, stale-id, second-stop, hangs-up, no-stop, forgets-charge, rejects-stop,
      rejects-reservation]
fleet:
  vehicles: 30
  look_radius_m: 20000
  meter_every_s: 120
  classes:
    - name: traveller
      share: 2
      trip_share: 1
      trip_stops: {uniform: [2, 3]}
      trip_drive_s: {uniform: [0, 120]}
      trip_any_of_share: 0.3
      lead_s: {uniform: [0, 300]}
      stay_s: {uniform: [60, 180]}
      patience_s: {uniform: [300, 900]}
      cancel_share: 0.2
    - name: local
      share: 3
      lead_s: {uniform: [0, 300]}
      stay_s: {uniform: [90, 300]}
      walk_up_share: 0.2
      no_show_share: 0.15
      cancel_share: 0.15
      move_share: 0.3
    - {name: employee, share: 1, group: staff, walk_up_share: 1, stay_s: {uniform: [90, 300]}}
client: {timeout_ms: 3000, retries_max: 4}
random_faults:
  takeover: {per_hour: 4, for_s: {lognormal: [20, 0.8]}}
