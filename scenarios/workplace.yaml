# yaml-language-server: $schema=scenario.schema.json
# What does smart charging save? A workplace with solar.
# The three CSV files and all prices are invented. Replace them by your own data (docs/reference/series_files.md).
name: workplace
description: >-
  What does smart charging save a workplace with a roof of 100 kWp in a year? Staff park all day, so their cars can wait for
  the sun. Building, roof and chargers share one meter.
seed: 1

time:
  start: 2026-01-01 00:00            # local time in time_zone
  time_zone: Europe/Berlin
  duration_s: 31536000               # a year; a week is 604800

network:
  currency: EUR
  sites:
    - name: Workplace
      chargers: {count: 20, max_power_w: 11000, connector: Type 2, price_per_kwh_minor: 0}      # staff pay nothing
      vehicles_per_day: {Mo-Fr: 8}
      arrivals: {07:00-09:30: 1}
      power:
        limit_w: 80000               # the grid connection, for building and chargers together
        load: workplace.building.csv # the building's load in a typical week; or your meter's export
        solar: workplace.roof.csv    # the roof's solar power in a year; or the hourly CSV of PVGIS, of any year
        prices: workplace.prices.csv # energy prices of a typical day; or a market's download; or one number, such as 0.25
        feed_in_per_kwh: 0.07        # what solar power earns if the site doesn't use it
        demand_charge_per_kw: 9      # the price per kW of the highest quarter of an hour at the meter
        demand_charge_period: month  # or year
        scheduler: cheapest          # waits for the sun and for low prices; needs Recarga installed with the extra 'optimize'
        knows_departures: true       # the scheduler knows when each car leaves; otherwise no car can wait
        period_s: 900
        # battery: {capacity_wh: 50000, max_power_w: 25000, efficiency: 0.9}

fleet:
  meter_every_s: 900
  classes:
    - name: staff
      ready_by: 16:00-18:00
      wanted_wh: {triangular: [6000, 14000, 30000]}
      battery: {capacity_wh: 60000, soc_at_arrival: 0.3, max_power_w: 11000}

# The goals: 'recarga run' reports FAIL if a goal is missed.
slo:
  - energy_share >= 99 %

# 'recarga sweep' compares these schedulers.
sweep:
  set: {network.sites.0.power.scheduler: [fair, cheapest]}
  replications: 2
