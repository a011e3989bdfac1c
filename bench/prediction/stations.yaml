name: stations
description: The same drivers as in short_visits, beside 100 stations that report two meters every second.
extends: short_visits
network:
  stations: {per_node: 100, cards_only: true, pause_s: {uniform: [0, 0.2]}}
