# yaml-language-server: $schema=scenario.schema.json
# Roaming over OCPI under all faults, for recarga explore.
# Meant for many short runs: recarga explore ocpi_exploration --seeds 1..100
# Each seed draws the faults of nodes, stations and parties, and an operator who corrects bills (sim/scenario/schedules/swarm.py).
# Restores from a backup are drawn only with --set network.nodes=2 --set time.duration_s=3600.
name: ocpi_exploration
description: >-
  Drivers of the providers on a platform and behind a hub charge with cards and by app, while parties fail and nodes crash. Every bill must
  reach its party as one CDR, and every charge needs that party's consent.
seed: 1
time:
  start: 2026-05-31T23:45:00Z  # just before a month's end, so that the run has statements for two months
  duration_s: 1800
  drain_s: 60
tariffs:
  public: {energy: 0.49, start_fee: 0.35, vat: 21, tax_included: true}
network:
  nodes: 1
  points_per_node: 1
  currency: EUR
  tariff: public
  parties:
    - {name: provider, version: 2.2.1, providers: 2, share: 0.5}
    - {name: hub, version: 2.3.0, is_hub: true, providers: 2, share: 0.35}
  stations:
    per_node: 1
    connectors: 3
    pause_s: {exponential: 100}
    energy_wh: {triangular: [1000, 1200, 2000]}
    stay_s: {uniform: [120, 400]}
    offline_s: {exponential: 300}
fleet:
  vehicles: 2
  meter_every_s: 120
