# yaml-language-server: $schema=scenario.schema.json
# Tariffs and bills under all faults, for recarga explore.
# Meant for many short runs: recarga explore tariff_exploration --seeds 1..100
# Each seed draws its faults, the stations' quirks, how long bills wait for a station, and an operator who publishes
# tariffs and corrects bills (sim/scenario/schedules/swarm.py).
name: tariff_exploration
description: >-
  Drivers pay by time of day, tiers and steps, with idle and reservation fees, across midnight at a month's end. An operator
  changes tariffs and corrects bills while nodes crash and stations report late. Every bill is computed again.
seed: 1
time:
  start: 2026-05-31T21:30:00Z  # a Sunday, 23:30 in Berlin
  time_zone: Europe/Berlin
  duration_s: 3600
  drain_s: 600
tariffs:
  public:
    energy: 0.589
    per_min: 0.013
    start_fee: 0.49
    times:
      - {from: "23:45", until: "00:10", energy: 0.289}
      - {days: mon-fri, energy: 0.415}
    idle: {after_min: 2, per_min: 0.10, max: 0.75}
    reservation: {fee: 0.30, per_min: 0.02, no_show_fee: 2}
    vat: 19
    taxes: {ICMS: {percent: 18, basis: gross, for: [energy, idle]}}
    tax_included: true
    groups: {staff: tiers}
  tiers:
    currency: EUR
    tax_included: "NO"
    min_price: {before_taxes: 0.5}
    elements:
      - price_components: [{type: ENERGY, price: 0.1234, vat: 19, step_size: 100}]
        restrictions: {max_kwh: 1.5}
      - price_components: [{type: TIME, price: 1.9, vat: 7, step_size: 300}]
        restrictions: {min_duration: 600}
      - price_components:
          - {type: ENERGY, price: 0.3456, vat: 19, step_size: 500}
          - {type: PARKING_TIME, price: 4.5, vat: 19, step_size: 60}
network:
  nodes: 2
  currency: EUR
  tariff: public
  kinds:
    - {share: 1, max_power_w: 11000, connector: IEC_62196_T2}
  terms: {no_show_s: 300, early_start_s: 300, late_stop_s: 300, cancel_until_s: 0, min_window_s: 300, max_window_s: 14400}
  power: {per_node: true, limit_a: 16}  # each node's stations share 16 A, too little for all cars, so some are paused
  stations:
    per_node: 1
    connectors: 3
    pause_s: {exponential: 200}
    energy_wh: {triangular: [1000, 2000, 5000]}
    stay_s: {uniform: [900, 3000]}
    idle_share: 0.7
    idle_s: {uniform: [120, 900]}
    offline_s: {exponential: 600}
    quirks:  # docs/guides/load_test_with_stations.md
      [samples-from-zero, start-from-zero, id-max, id-minus-one, id-zero, id-counter, id-truncated, refused-without-id, stale-id,
      second-stop, hangs-up, no-stop, forgets-charge, rejects-stop, fails-stop, ignores-stop, stop-times-out,
      rejects-reservation, broken-json, rejects-profiles, ignores-profiles, loses-profiles, ignores-after-pause, early-current,
      profile-times-out, stack-level-zero, only-amperes, only-watts, sleeping-cars, clock-set-late]
  sites:
    - name: Yard  # vehicles at this site report over HTTP, not OCPP
      chargers: {count: 4, max_power_w: 22000, connector: IEC_62196_T2}
      vehicles_per_h: 16
      power: {limit_w: 45000}
fleet:
  meter_every_s: 90
  classes:
    - name: visitor
      share: 2
      lead_s: {uniform: [0, 600]}
      stay_s: {uniform: [400, 1000]}
      walk_up_share: 0
      wanted_wh: {uniform: [1000, 2000]}
      leaves_when_full: false
      lateness_s: {triangular: [-200, 0, 280]}
      no_show_share: 0.3
      cancel_share: 0.2
      move_share: 0.5
      overstay_share: 0.3
    - {name: employee, share: 1, group: staff, walk_up_share: 1, stay_s: {uniform: [300, 900]}}
