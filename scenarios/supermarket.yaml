# yaml-language-server: $schema=scenario.schema.json
# Are four chargers enough for a supermarket on Saturdays?
name: supermarket
description: >-
  Are four chargers enough on Saturdays? A supermarket and its customers, from opening to closing. They charge while
  they shop, and leave if they would have to wait too long.
seed: 5                            # another seed gives another random Saturday

time:
  start: 2026-05-09 08:00          # a Saturday; local time in time_zone
  time_zone: America/Recife
  duration_s: 50400                # customers come for 14 hours, until 22:00; the run ends when all have left

network:
  currency: BRL
  sites:
    - name: Supermarket
      location: {lat: -8.0865, lon: -34.8942}
      chargers: {count: 4, max_power_w: 50000, connector: CCS2, price_per_kwh_minor: 219}            # 2.19 BRL per kWh
      vehicles_per_day: {Mo-Fr: 45, Sa: 70, Su: 30}                  # averages; each day's number is random
      arrivals: {08:00-22:00: 1, 10:00-13:00: 2, 17:00-19:00: 2}     # weights: twice as many arrivals at the peaks

fleet:
  classes:
    - name: customer
      stay_s: {triangular: [900, 2400, 5400]}      # shopping takes 15 to 90 minutes, mostly 40
      leaves_when_full: false                      # nobody interrupts their shopping to free the charger
      patience_s: {uniform: [0, 900]}              # customers wait up to 15 minutes, then they leave
      battery: {capacity_wh: {uniform: [40000, 80000]}, soc_at_arrival: {uniform: [0.1, 0.6]}}

# The goals: 'recarga run' reports FAIL if a goal is missed. With 'strict: false' a missed goal is only shown.
slo:
  - served_share >= 90 %
  - {limit: p90(waited_s) <= 600, strict: false}

# How many chargers are enough? 'recarga sweep' compares these settings.
sweep:
  set: {network.sites.0.chargers.count: 2..10}
  replications: 20
