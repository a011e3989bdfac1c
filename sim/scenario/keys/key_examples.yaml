# Examples for docs/reference/scenario_keys.md, of keys that no shipped scenario has. Each item is a valid scenario, but not one to run.
- name: after_work
  description: Are four chargers enough on a Saturday?
  extends: rush_hour
  seed: 7
  checks: ["mine.py:nobody_waits_long"]
  report: site
  time: {start: 2026-05-09T08:00:00+01:00, duration_s: 36000, drain_s: 7200, scale: 60}
  network:
    nodes: [north, south]
    points_per_node: 8
    kinds: [{share: 2, max_power_w: 50000, connector: IEC_62196_T2_COMBO, price_per_kwh_minor: 219, mtbf_h: 700}]
    terms: {cancel_until_s: 3600, no_show_s: 600, horizon_s: 604800, max_reservations: 3, max_reserved_s: 28800}
    area: {lat: 38.7369, lon: -9.1427, radius_m: 3000}
    strategy: row_lock
    keep_history_s: 600
    container_cpus: 0.5
    points_files: {north: north.yaml}
    stations:
      {delivery_s: 300, storms: [{at_s: 600, share: 0.5, restart: true}],
      per_node: 2, connectors: 1, ocpp201_share: 1, energy_wh: {uniform: [5000, 20000]}, reserve_share: 0.5, app_share: 0.5,
      breaks_per_hour: 2, offline_per_hour: 0.5, offline_s: {uniform: [600, 7200]}, restarts_per_hour: 0.5,
      failures_per_hour: 0.1, clock_skew_s: {uniform: [-60, 60]}, forgets_share: 1, stay_s: 3600, reaction_s: 20,
      quirks: [no-stop, id-max], quirk_share: 0.3, idle_share: 0.2, idle_s: {uniform: [3600, 7200]}}
  fleet:
    vehicles: 150
    ramp: [{at_s: 0, rate_per_s: 0}, {at_s: 3600, rate_per_s: 0.01}]
    look_radius_m: 1000
    near_points: true
    crowds: [{drivers: 500, at_s: 5, every_s: 10, until_s: 60, within_s: 1, point: server1.p1, windows: overlapping}]
    greedy_bursts_per_hour: 60
    greedy_burst_size: 50
    only: [3, 17]
    classes:
      - battery: {capacity_wh: 60000, max_power_w: 100000, max_ac_power_w: 11000, soc_at_arrival: {uniform: [0.1, 0.5]}, taper_from: 0.9}
    replay:
      path: sessions.csv
      columns:
        {arrival: Start Date, departure: End Date, duration: Total Duration, energy_kwh: Energy (kWh),
        station: Station Name, connector: Port Number}
      time_zone: Europe/Lisbon
      date_order: dmy
      invalid_rows: skip
      reserve_ahead_s: 0
  faults:
    - {at_s: 600, kind: crash, node: north, for_s: 120}
    - {at_s: 900, kind: crash, node: south, graceful: true}
    - {at_s: 1200, kind: loss, share: 0.1, hosts: [north, vehicles]}
    - {at_s: 1200, kind: delay, delay_ms: {exponential: 200}}
    - {at_s: 1800, kind: disk_slow, node: south, factor: 20}
    - {at_s: 1800, kind: cpu_slow, node: south, factor: 20}
    - {at_s: 2400, kind: move, node: south, paused: true, address: kept, old_s: 30}
    - {at_s: 3000, kind: takeover, node: north, after: freeze, for_s: 30}
    - {at_s: 3600, kind: clock_jump, node: north, by_s: -30}
    - {at_s: 3600, kind: clock_drift, node: south, ppm: 200}
    - {at_s: 4800, kind: gossip_forge, per_s: 0.5}
    - {at_s: 5400, kind: crash, node: north, moment: trip_prepared, moment_node: south}
  random_faults:
    aimed: {per_hour: 60, kinds: [crash, disk_slow], moments: [answer, timer], factor: 500}
    crash: {per_hour: 4, for_s: {uniform: [10, 60]}, nodes: [north]}
    pause: {per_hour: 2}
    broker_crash: {per_hour: 0.5}
    broker_pause: {per_hour: 0.5}
    partition: {per_hour: 2}
    one_way: {per_hour: 1}
    loss: {per_hour: 2, share: 0.1}
    delay: {per_hour: 2, delay_ms: {exponential: 200}}
    duplicate: {per_hour: 2}
    reorder: {per_hour: 2}
    disk_slow: {per_hour: 1, factor: 20}
    disk_full: {per_hour: 0.1}
    store_lock: {per_hour: 1}
    move: {per_hour: 0.1, old_s: 30, paused_share: 0, kept_share: 1}
    clock_jump: {per_hour: 0.5, by_s: {uniform: [-10, 10]}}
    clock_drift: {per_hour: 0.5, ppm: {uniform: [-100, 100]}}
    gossip_loss: {per_hour: 1}
    gossip_repeat: {per_hour: 1}
    gossip_forge: {per_hour: 1, per_s: 0.5}
    takeover: {per_hour: 2, after: [kill, freeze]}
    failover: {per_hour: 0.1}
  virtual:
    cpu: machine.yaml
    cores: 2
    latency_ms: {lognormal: [20, 0.5], at_most: 500}
    links: [{from: [north], to: [south], latency_ms: 80, loss_share: 0.01, duplicate_share: 0.01}]
    fsync_ms: 5
    read_ms: 1
    boot_s: 10
    clock_skew_ms: {uniform: [-500, 500]}
    shuffle: true
    exploration: true
    buggify: [mailbox.full]
    limits: {mailbox_capacity: 64}
    through_api: true
    crash_at_commit_share: 0.001
    archive_fault_share: 0.01
    repeat_share: 0.01
    window_grid_s: 900
    blind_walk_in_share: 0.5
    operator_acts_per_hour: 6
    hoarding_per_hour: 120
    retirements_per_hour: 4
    meter_values_per_hour: 60
    grid_limits_per_hour: 1
    billing_acts_per_hour: 20
    agreement_ends_per_hour: 2
    nuisance_per_hour: 60
    view_reads_per_hour: 600
    point_reads_per_hour: 60
    settle_s: 300
  client: {timeout_ms: 3000, connections_max: 200, retries_max: 2}
  generator: {late_ms_p99_max: 500, begun_share_max: 0.1}
  slo:
    - {limit: served_share >= 95 %, strict: false}
    - {limit: unavailable <= 1 % * offered, abort_after_s: 600}
  sweep:
    set: {fleet.vehicles: 100..400:50}
    replications: 20
    until_half_width: 0.05
    replications_max: 100
    measures: [waiting_mean_s]
    warm_up: 3600
- fleet: {ramp: [{at_s: 0, users: 0}, {at_s: 10, users: 50}]}
- fleet: {replay: {path: sessions.csv, columns: {energy_wh: Energy (Wh)}}}
- fleet: {replay: {path: sessions.xlsx, sheet: March, columns: {site: Car park}}}
- time: {time_zone: Europe/Lisbon, duration_s: 86400}
  network:
    nodes: [north, south]
    currency: EUR
    sites:
      - name: Supermarket
        node: south
        location: {lat: 38.7369, lon: -9.1427, address: 1 Market Street}
        chargers: 4
        vehicles_per_day: {Mo-Fr: 60, Sa: 90}
        arrivals: {08:00-22:00: 1, 11:00-14:00: 3}
        classes: [customer]
      - name: Office
        chargers: {count: 4, max_power_w: 11000, connector: Type 2, price_per_kwh_minor: 39}
        vehicles_per_h: {Mo-Fr 07:00-09:00: 6, Sa: 4}
      - {name: Motorway, chargers: {count: 4, mtbf_h: 700, out_of_service: {Sa 10:00-14:00: 1}}}
      - {name: Station, node: north, points: [station-01, station-02]}
    points_files: {north: north.yaml}
  fleet:
    classes:
      - {name: customer, elsewhere_share: 0.3, move_share: 0.1, wanted_wh: 20000}
      - {name: van, connectors: [CCS2, Type 2], ready_by: 06:00}
      - {name: taxi, wanted_soc: 0.8, watch_share: 0.5}
- network: {sites: [{name: Garage, chargers: {count: 20, ocpp: 2.0.1}}], kinds: [{ocpp: 2.0.1}]}
  fleet: {replay: {path: sessions.csv, site: Garage, patience_s: 1800, leaves_when_full: true}}
- time: {duration_s: 86400}
  network: {sites: [{name: Depot, chargers: 25, own_vehicles: {count: 25, returns: Mo-Fr 16:00-19:00, classes: [van]}}]}
  fleet: {classes: [{name: van, daily_wh: 40000}]}
- network:
    sites:
      - name: Depot
        chargers: 12
        own_vehicles:
          duties:
            {file: blocks.csv, vehicle_column: block_id, out_column: start_time, back_column: end_time, days_column: runs_on,
            date_column: day, class_column: model, energy_column: used, energy_unit: Wh, distance_column: length,
            distance_unit: m, date_order: dmy}
- network:
    currency: EUR
    sites:
      - name: Motorway
        chargers: {max_power_w: 150000}
        economics:
          investment: {fixed: 120000, per_charger: {150 kW: 60000, 300 kW: 95000}, per_kw: 150}
          yearly_costs: {fixed: 24000, per_charger: 3000, revenue_share: 0.03}
          energy_price_per_kwh: 0.18
          loss_share: 0.06
          demand_charge_period: year
- virtual:
    cpu:
      version: 1
      name: A small server
      loop_us:
        {wake: 30, read: 100, reserve: 120, change: 120, search: 200, search_point: 0.5, trip: 500, trip_stop: 100, stop_call: 300,
        response_kb: 10, forward: 300, query: 400, row: 20, gossip_sent: 80, gossip_sent_kb: 10, gossip_received: 30, gossip_received_kb: 30,
        ocpp: 200, batch: 150, record: 25}
      writer_us: {batch: 200, record: 50}
      fsync_ms: {lognormal: [0.3, 0.2]}
- network:
    nodes: 2
    currency: EUR
    power: &power
      limit_w: 100000
      scheduler: my_scheduler.py:schedule
      period_s: 300
      min_power_w: 0
      knows_departures: true
      prices: prices.csv
      demand_charge_per_kw: 12.5
      schedule: {Mo-Fr 17:00-20:00: 40000}
      load: building.csv
      solar: roof.csv
      circuits: [{name: hall, limit_w: 50000}, {name: left, parent: hall, limit_a: 32, chargers: [1, 2]}]
      voltage_v: 240
      phases: 1
      rotates_phases: false
      reserved_w: 1500
    sites: [{name: Depot, chargers: 25, power: *power}]
    points_per_node: 4
- network: {power: {limit_a: 63, per_node: true}, sites: [{name: Depot, chargers: 4, power: {limit_a: 63}}], points_per_node: 4}
- time: {duration_s: 3600, time_zone: Europe/Lisbon}
  tariffs: {standard: {energy: 0.59, idle: {after_min: 10, per_min: 0.1}, groups: {staff: cheap}}, cheap: {energy: 0.29}}
  network:
    tariff: standard
    kinds: [{tariff: {energy: 0.69}}]
    stations: {group: staff}
    sites: [{name: Market, tariff: cheap, chargers: {tariff: none}}]
  fleet:
    classes: [{group: staff, accepted_price_per_kwh: {uniform: [0.5, 0.9]}, avoids_idle_fee_share: 0.7, idle_fee_delay_s: 300}]
    replay: {path: sessions.csv, uses_done_charging: true, columns: {done_charging: Charge End, charging_duration: Charging Time}}
- name: with_a_liar
  network:
    nodes: [north, south]
    companies:
      - {name: Aurora, nodes: [north], lies: [inflates, epochs]}
      - {name: Brisa, nodes: [south], restored_after_bills: 4}
- network: {nodes: 4, points: 2000}
- name: with_a_hub
  network:
    stations: {per_node: 2}
    parties:
      - {name: hub, version: 2.3.0, is_hub: true, share: 0.5, faults_per_hour: {down: 2, refuses: 1}, fault_s: 120}
- name: my_server
  extends: seed_race
  race:
    adapter: adapter.py
    broker: mqtt://127.0.0.1:1883
    servers: [{url: "http://127.0.0.1:8001", start: "uvicorn server:app --port 8001"}]
- name: with_a_battery
  time: {duration_s: 86400}
  network:
    power: &balanced
      limit_w: 150000
      load:
        {file: meter.csv, column: Verbrauch, unit: kWh, rows: {OBIS: 1.8.0}, time_column: [Datum, Zeit], time_is: start,
        end_column: Ende, time_zone: UTC, date_order: dmy, running_total: true, scale: 1.5,
        plus: [Nacht], minus: [Einspeisung], signed: true, header_line: 3, footer_rows: 1, missing: [Ausfall],
        sheet: Lastgang, duplicates: last, gap_s_max: 259200}
      solar: {file: roof.csv, kwp: 80, file_kwp: 10, day_columns: [2, 97], negative: standby}
      prices: {file: prices.json, records: data.prices, fees: {grid_fee: ct/kWh}, vat: 19, time_format: "%d/%B/%Y %Hh%M"}
      repeats: [load]
      feed_in_per_kwh: 0.07
      demand_charge_period: year
      battery: {capacity_wh: 400000, max_power_w: 300000, efficiency: 0.88, price_per_kwh: 450, life_years: 12}
    sites: [{name: Motorway, chargers: 4, power: *balanced, economics: {interest_rate: 0.06}}]
    points_per_node: 4
    nodes: 1
    currency: EUR
  fleet:
    classes: [{battery: {phases: 1}, behaviour: "mine.py:hedger"}]
