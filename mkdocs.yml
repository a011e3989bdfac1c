# The manual's site. Build it with `make docs`: docs/_tools/site.py copies the pages to docs_dir, and then runs Zensical.
site_name: Recarga
site_description: A network of EV-charging servers, and a laboratory that tests them under load and faults.
docs_dir: build/pages
site_dir: build/site

# The site works from file:// and without a network: no web fonts, no CDN, no calls to a repository.
plugins: [search, offline]
extra:
  polyfills: [iframe-worker.js] # written by docs/_tools/site.py
extra_css: [site.css]

theme:
  font: false
  icon: {logo: lucide/zap}
  features: [content.code.copy, navigation.footer, navigation.sections, navigation.tabs, search.highlight]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: teal
      accent: teal
      toggle: {icon: lucide/sun, name: Switch to dark mode}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: teal
      accent: teal
      toggle: {icon: lucide/moon, name: Switch to light mode}

# Only what GitHub renders too, so that the pages read the same in the repository.
markdown_extensions:
  - tables
  - sane_lists
  - pymdownx.highlight: {pygments_lang_class: true}
  - pymdownx.superfences
  - toc:
      permalink: true
      toc_depth: 3

nav:
  - Home: index.md
  - The core:
      - Begin:
          - guides/install.md
          - tutorials/find_a_race.md
          - guides/write_a_scenario.md
      - Test under load:
          - guides/choose_a_load_test.md
          - guides/how_many_nodes.md
          - guides/measure_capacity.md
          - reference/report.md
          - reference/limits.md
          - guides/sweep_and_compare.md
          - guides/load_test_in_ci.md
          - tutorials/test_your_server.md
          - guides/find_bugs.md
      - Run nodes:
          - guides/use_the_http_api.md
          - guides/deploy.md
      - Understand:
          - explanation/architecture.md
          - explanation/concurrency.md
          - explanation/promises.md
          - reference/glossary.md
      - Em português:
          - tutorials/encontre_uma_corrida.md
          - tutorials/teste_seu_servidor.md
  - Sites:
      - Plan:
          - tutorials/plan_a_site.md
          - guides/describe_a_site.md
          - guides/size_a_grid_connection.md
          - guides/add_solar_and_a_battery.md
          - guides/charge_a_fleet_by_timetable.md
          - Choose a scheduler: guides/choose_a_scheduler.md
          - guides/estimate_payback.md
          - guides/replay_sessions.md
      - Operate:
          - Share a grid connection: guides/share_a_grid_connection.md
          - guides/waiting.md
      - Rules and formats:
          - reference/planning.md
          - reference/series_files.md
          - reference/session_files.md
          - reference/site_power.md
          - reference/waiting.md
  - Companies and roaming:
      - Run a company:
          - tutorials/run_a_company.md
          - guides/operate_in_the_browser.md
          - guides/write_a_tariff.md
          - guides/manage_bills.md
          - reference/pricing_rules.md
      - Stations:
          - guides/connect_a_station.md
          - reference/stations_and_cards.md
          - reference/meter_readings.md
          - reference/ocpp.md
          - reference/simulated_station.md
      - Drivers:
          - guides/use_the_web_client.md
          - guides/use_the_terminal_client.md
          - guides/reserve_a_trip.md
          - guides/import_drivers.md
          - guides/mail.md
          - guides/erase_a_driver.md
      - Roaming:
          - guides/charge_at_partners.md
          - guides/ocpi.md
          - guides/simulate_companies.md
          - reference/partners.md
          - reference/ocpi.md
  - Further operation:
      - Grow a network:
          - explanation/cluster.md
          - guides/join_nodes.md
          - guides/use_a_broker_cluster.md
          - guides/manage_keys_and_tokens.md
          - guides/add_a_proxy_and_tls.md
          - guides/use_postgresql.md
          - guides/run_a_standby.md
          - guides/deploy_on_kubernetes.md
          - explanation/fairness.md
      - Maintain nodes:
          - guides/monitor_nodes.md
          - guides/receive_alerts.md
          - guides/back_up_and_restore.md
          - guides/upgrade.md
          - guides/archive_history.md
          - explanation/clocks.md
      - More tests:
          - guides/inspect_a_race.md
          - guides/watch_a_run.md
          - guides/test_on_containers.md
          - guides/load_test_running_nodes.md
          - guides/write_an_adapter.md
          - guides/load_test_with_stations.md
          - Bring your own code: guides/bring_your_own_code.md
          - guides/use_python.md
          - explanation/simulation.md
  - Reference:
      - Interfaces:
          - reference/commands.md
          - reference/python_api.md
          - reference/http_api.md
          - Errors: reference/errors.md
          - reference/mqtt_topics.md
      - Nodes:
          - reference/points_files.md
          - reference/security.md
          - reference/settings.md
          - reference/failures.md
          - repository/bench/README.md
      - Laboratory:
          - reference/scenario_keys.md
          - reference/runs.md
          - reference/tables.md
          - reference/adapters.md
          - reference/sweeps.md
          - reference/audit_export.md
      - Versions:
          - repository/CHANGELOG.md
          - reference/compatibility.md
          - repository/SECURITY.md
  - Contributing:
      - repository/CONTRIBUTING.md
      - contributing/recipes.md
      - explanation/features.md
      - explanation/decisions.md
