# yaml-language-server: $schema=scenario.schema.json
# Finds double bookings in a server of your own.
name: seed_race
description: >-
  Crowds race for fresh points at any server with the seed API: POST /, GET / and POST /reservar
  (docs/tutorials/test_your_server.md). recarga run seed_race --target http://127.0.0.1:8000
time:
  # Races that are not over within this time are left out.
  duration_s: 40
race:
  crowd: 8
  timeout_ms: 5000
  sync_s: 5
