# yaml-language-server: $schema=scenario.schema.json
# Does a motorway site of 150 and 300 kW chargers pay off?
# All prices, costs and numbers of cars are examples. Replace them by your own offers and traffic counts.
name: motorway
description: >-
  Does a motorway site of 150 and 300 kW chargers pay off? A week stands for a year. All prices, costs and numbers of cars
  are examples.
seed: 1                              # another seed gives another random week

time:
  start: 2026-05-04 00:00            # a Monday; local time in time_zone
  time_zone: Europe/Berlin
  duration_s: 604800                 # a week

tariffs:                             # what drivers pay: per kWh, and per minute that a charged car stays plugged in
  low: {energy: 0.55, idle: {after_min: 10, per_min: 0.10}, vat: 19, tax_included: true}
  standard: {energy: 0.65, idle: {after_min: 10, per_min: 0.10}, vat: 19, tax_included: true}
  high: {energy: 0.79, idle: {after_min: 10, per_min: 0.10}, vat: 19, tax_included: true}

network:
  currency: EUR
  sites:
    - name: Motorway
      tariff: standard
      chargers:                      # a line for each kind; a driver takes the free charger with the most power
        - {count: 2, max_power_w: 150000, connector: CCS2}
        - {count: 2, max_power_w: 300000, connector: CCS2}
      vehicles_per_day: {Mo-Th: 35, Fr: 55, Sa: 45, Su: 55}      # the figure that matters most
      arrivals: {00:00-24:00: 1, 07:00-21:00: 6, 11:00-18:00: 10}  # weights: ten times as many at midday as at night
      power:
        limit_w: 600000              # the grid connection, which the chargers share
        demand_charge_per_kw: 8      # the price per kW of the highest quarter of an hour
        # battery: {capacity_wh: 400000, max_power_w: 300000, efficiency: 0.9, price_per_kwh: 450, life_years: 12}
      economics:                     # in EUR, without tax
        investment:
          fixed: 120000              # planning, civil works, transformer
          per_charger: {150 kW: 55000, 300 kW: 90000}
          per_kw: 120                # the cost per kW of the grid connection
        yearly_costs:
          fixed: 24000               # rent, insurance, back end
          per_charger: {150 kW: 2500, 300 kW: 3500}
          revenue_share: 0.03        # payment fees
        energy_price_per_kwh: 0.20   # the site's price for energy; for hourly prices from a file, use power.prices
        loss_share: 0.06             # the share of the bought energy that is lost
        demand_charge_period: month  # or year
        # interest_rate: 0.06        # interest on the part of the investment that isn't paid back yet

fleet:
  meter_every_s: 300
  classes:                           # power falls as the battery fills, on a typical DC curve
    - name: compact
      share: 65
      battery: {capacity_wh: {uniform: [50000, 80000]}, max_power_w: {uniform: [90000, 170000]}, soc_at_arrival: {uniform: [0.1, 0.35]}}
      wanted_soc: 0.8
      stay_s: 3600                   # the longest stay
      patience_s: {uniform: [300, 900]}     # how long a driver waits for a charger before driving on
      accepted_price_per_kwh: {triangular: [0.55, 0.8, 1.0]}     # above this price a driver charges elsewhere
    - name: fast
      share: 35
      battery: {capacity_wh: {uniform: [75000, 105000]}, max_power_w: {uniform: [200000, 320000]}, soc_at_arrival: {uniform: [0.1, 0.35]}}
      wanted_soc: 0.8
      stay_s: 3600
      patience_s: {uniform: [300, 900]}
      accepted_price_per_kwh: {triangular: [0.6, 0.9, 1.1]}

# The goals: 'recarga run' reports FAIL if a goal is missed.
slo:
  - payback_years <= 8
  - served_share >= 80 %             # drivers who aren't served found no charger in time, or the price too high

# Which tariff and which chargers pay back first? 'recarga sweep' tries these settings, each with its own investment.
sweep:
  set:
    network.sites.0.tariff: [low, standard, high]
    network.sites.0.chargers.1.count: 0..2      # the number of 300 kW chargers, beside the two of 150 kW
  replications: 5
