# yaml-language-server: $schema=scenario.schema.json
# Are 25 vans full by 6:00 on a 100 kW connection? A depot.
name: depot
description: >-
  Are 25 vans full by 6:00 on a 100 kW connection? A week at a depot. The vans return in the late afternoon of each working
  day, and share the grid connection overnight.
seed: 1                            # another seed is another week

time:
  start: 2026-05-04 12:00          # a Monday; local time in time_zone
  time_zone: America/Recife
  duration_s: 604800               # a week; the run ends when all have left

network:
  currency: BRL
  sites:
    - name: Depot
      chargers: {count: 25, max_power_w: 11000, connector: Type 2, price_per_kwh_minor: 0}      # the vans pay nothing
      own_vehicles: {count: 25, returns: Mo-Fr 16:00-19:00}       # each comes once a day, at some time in this range
      power:
        limit_w: 100000            # what the grid connection leaves for the chargers; or limit_a, per phase
        scheduler: fair            # who gets how much; 'recarga sweep schedulers --mode model' compares them
        period_s: 300              # the time between its decisions
        knows_departures: false    # true only if your chargers' control will know each van's departure and energy
        # prices: prices.csv       # time,price: the report then has the cost of the energy
        # demand_charge_per_kw: 35 # and what the highest quarter of an hour costs

fleet:
  meter_every_s: 900
  classes:
    - name: van
      ready_by: Mo-Fr 06:00                        # Friday's vans stay until Monday; a range is 06:00-07:30
      daily_wh: {uniform: [30000, 50000]}          # a day's energy at the plug, with charging losses: 30 to 50 kWh
      battery: {capacity_wh: 75000, max_power_w: 11000}

# What has to hold: 'recarga run' reports FAIL if a limit doesn't. Each van counts once a night.
slo:
  - satisfied_share >= 99 %

# Which is the smallest connection that does? 'recarga sweep' tries these.
sweep:
  set: {network.sites.0.power.limit_w: 70000..100000:5000}
  replications: 10
