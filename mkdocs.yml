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
  - Tutorials:
      - tutorials/find_a_race.md
      - tutorials/encontre_uma_corrida.md
      - tutorials/test_your_server.md
      - tutorials/teste_seu_servidor.md
      - tutorials/plan_a_site.md
      - tutorials/run_a_company.md
  - Guides:
      - Begin:
          - guides/install.md
          - guides/write_a_scenario.md
      - Test servers:
          - guides/inspect_a_race.md
          - guides/measure_capacity.md
          - guides/load_test_in_ci.md
          - guides/watch_a_run.md
          - guides/test_on_containers.md
          - guides/load_test_running_nodes.md
          - guides/write_an_adapter.md
          - guides/load_test_with_stations.md
          - guides/simulate_companies.md
          - guides/find_bugs.md
          - Bring your own code: guides/bring_your_own_code.md
      - Run servers:
          - guides/deploy.md
          - guides/join_nodes.md
          - guides/use_a_broker_cluster.md
          - guides/manage_keys_and_tokens.md
          - guides/add_a_proxy_and_tls.md
          - guides/use_postgresql.md
          - guides/run_a_standby.md
          - guides/deploy_on_kubernetes.md
          - guides/monitor_nodes.md
          - guides/back_up_and_restore.md
          - guides/correct_a_clock.md
          - guides/upgrade.md
          - guides/archive_history.md
      - Use or write a client:
          - guides/use_the_web_client.md
          - guides/use_the_terminal_client.md
          - guides/use_the_http_api.md
          - guides/reserve_a_trip.md
      - Plan sites:
          - guides/size_a_grid_connection.md
          - guides/add_solar_and_a_battery.md
          - guides/charge_a_fleet_by_timetable.md
          - Choose a scheduler: guides/choose_a_scheduler.md
          - guides/estimate_payback.md
          - guides/replay_sessions.md
          - guides/sweep_and_compare.md
          - guides/use_python.md
      - Run a company:
          - guides/operate_in_the_browser.md
          - guides/connect_a_station.md
          - guides/simulate_a_charger.md
          - Share a grid connection: guides/share_a_grid_connection.md
          - guides/write_a_tariff.md
          - guides/manage_bills.md
          - guides/charge_at_partners.md
          - guides/ocpi.md
          - guides/waiting.md
          - guides/import_drivers.md
          - guides/mail.md
          - guides/receive_alerts.md
          - guides/erase_a_driver.md
  - Reference:
      - Interfaces:
          - reference/commands.md
          - reference/python_api.md
          - reference/http_api.md
          - Errors: reference/errors.md
          - reference/mqtt_topics.md
          - reference/ocpp.md
      - Nodes:
          - reference/points_files.md
          - reference/pricing_rules.md
          - reference/waiting.md
          - reference/meter_readings.md
          - reference/stations_and_cards.md
          - reference/partners.md
          - reference/ocpi.md
          - reference/security.md
          - reference/settings.md
          - reference/failures.md
          - reference/site_power.md
          - reference/mail.md
      - Laboratory:
          - reference/scenario_keys.md
          - reference/runs.md
          - reference/report.md
          - reference/tables.md
          - reference/audit.md
          - reference/adapters.md
          - reference/planning.md
          - reference/sweeps.md
          - reference/series_files.md
          - reference/session_files.md
          - reference/simulated_station.md
          - reference/audit_export.md
      - General:
          - reference/glossary.md
          - reference/performance.md
          - reference/compatibility.md
  - Explanation:
      - explanation/architecture.md
      - explanation/promises.md
      - explanation/cluster.md
      - explanation/concurrency.md
      - explanation/fairness.md
      - explanation/simulation.md
      - explanation/decisions.md
      - explanation/features.md
  - Project:
      - repository/CONTRIBUTING.md
      - contributing/recipes.md
      - repository/bench/README.md
      - repository/CHANGELOG.md
