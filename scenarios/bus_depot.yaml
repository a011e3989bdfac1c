# yaml-language-server: $schema=scenario.schema.json
# Which grid connection do 12 buses on a timetable need?
# The timetable is invented. Replace it by your own (docs/guides/charge_a_fleet_by_timetable.md).
name: bus_depot
description: >-
  Which grid connection does the timetable of 12 buses need? Some are out all day, and others come back between the rush
  hours. What a bus doesn't get in one break, it still lacks in the next.
seed: 1

time:
  start: 2026-01-12 00:00            # a Monday; local time in time_zone
  time_zone: Europe/Berlin
  duration_s: 2419200                # four weeks: the buses start full, and a small shortage takes time to show

network:
  currency: EUR
  sites:
    - name: Depot
      chargers: {count: 12, max_power_w: 150000, connector: CCS2, price_per_kwh_minor: 0}
      own_vehicles: {duties: bus_depot.duties.csv}      # the timetable; columns: vehicle, days, out, back, and km or kwh
      power:
        limit_w: 400000              # the grid connection
        knows_departures: true       # the power scheduler knows the timetable
        period_s: 300
        # prices: 0.22               # the site's price per kWh, or a file of prices
        # demand_charge_per_kw: 10

fleet:
  meter_every_s: 900
  classes:
    - name: bus
      wh_per_km: {uniform: [1100, 1500]}                 # at the plug, with heating and losses; drawn for each duty
      battery: {capacity_wh: 380000, max_power_w: 150000, taper_from: 0.9}      # capacity_wh is the usable capacity, without the reserve

# The run always fails if a bus lacks the energy for a duty. To also require full buses at each departure:
# slo: [satisfied_share >= 99 %]

# Which is the smallest grid connection that is enough? 'recarga sweep' tries these limits.
sweep:
  set: {network.sites.0.power.limit_w: 200000..400000:25000}
  replications: 10
