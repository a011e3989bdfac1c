# yaml-language-server: $schema=scenario.schema.json
# Which scheduler best shares a small grid connection?
name: schedulers
description: >-
  Which scheduler gets most out of a small connection? A week in an office's car park, whose 40 kW are less than staff and
  guests would take. The sweep compares the schedulers, with and without knowing when drivers leave.
seed: 1

time:
  start: 2026-05-04 00:00          # a Monday
  time_zone: America/Recife
  duration_s: 432000               # until Friday night

network:
  currency: BRL
  sites:
    - name: Office
      chargers: {count: 50, max_power_w: 7360, connector: Type 2, price_per_kwh_minor: 99}      # 32 A on one phase
      vehicles_per_day: {Mo-Fr: 36}
      arrivals: {07:00-10:00: 5, 10:00-15:00: 1}
      power: {limit_w: 40000, scheduler: fair, period_s: 300}

fleet:
  meter_every_s: 900
  classes:
    - name: staff
      share: 3
      stay_s: {triangular: [18000, 30600, 39600]}          # 5 to 11 hours
      leaves_when_full: false
      wanted_wh: {triangular: [4000, 10000, 25000]}
      battery: {capacity_wh: 60000, soc_at_arrival: 0.3, max_power_w: 11000}
    - name: guest
      stay_s: {uniform: [5400, 14400]}                     # 1.5 to 4 hours
      leaves_when_full: false
      wanted_wh: {uniform: [3000, 10000]}
      battery: {capacity_wh: 60000, soc_at_arrival: 0.3, max_power_w: 11000}

# The goals. With 'strict: false' a missed goal is shown, but doesn't fail the run.
slo:
  - {limit: energy_share >= 95 %, strict: false}
  - {limit: vehicles_without_energy <= 0, strict: false}

# All settings get the same drivers. Add your own scheduler as my_file.py:function. The scheduler 'cheapest' needs
# power.prices, and Recarga installed with the extra 'optimize'.
sweep:
  set:
    network.sites.0.power.scheduler: [fair, first_come, equal_share, earliest_deadline, least_laxity]
    network.sites.0.power.knows_departures: [false, true]
  replications: 10
