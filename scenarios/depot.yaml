# yaml-language-server: $schema=scenario.schema.json
# Are 25 vans full by 6:00 on a 100 kW connection? A depot.
name: depot
description: >-
  Are 25 vans full by 6:00 on a 100 kW connection? A week at a depot. The vans return in the late afternoon of each working
  day, and share the grid connection overnight.
seed: 1                            # another seed gives another random week

time:
  start: 2026-05-04 12:00          # a Monday; local time in time_zone
  time_zone: America/Recife
  duration_s: 604800               # a week; the run ends when all vans have left

network:
  currency: BRL
  sites:
    - name: Depot
      chargers: {count: 25, max_power_w: 11000, connector: Type 2, price_per_kwh_minor: 0}      # the vans pay nothing
      own_vehicles: {count: 25, returns: Mo-Fr 16:00-19:00}       # each van returns once a day, at a random time in this range
      power:
        limit_w: 100000            # the power that the grid connection leaves for the chargers; or limit_a, in amperes per phase
        scheduler: fair            # the rule for sharing the power; 'recarga sweep schedulers --mode model' compares the rules
        period_s: 300              # the time between the scheduler's decisions
        knows_departures: false    # true only if your chargers' control will know each van's departure and energy
        # prices: prices.csv       # columns time,price: the report then has the cost of the energy
        # demand_charge_per_kw: 35 # the price per kW of the highest quarter of an hour

fleet:
  meter_every_s: 900
  classes:
    - name: van
      ready_by: Mo-Fr 06:00                        # when vans leave; Friday's vans stay until Monday; can be a range: 06:00-07:30
      daily_wh: {uniform: [30000, 50000]}          # a day's energy at the plug, with charging losses: 30 to 50 kWh
      battery: {capacity_wh: 75000, max_power_w: 11000}

# The goals: 'recarga run' reports FAIL if a goal is missed. Each van counts once a night.
slo:
  - satisfied_share >= 99 %

# Which is the smallest grid connection that is enough? 'recarga sweep' tries these limits.
sweep:
  set: {network.sites.0.power.limit_w: 70000..100000:5000}
  replications: 10
