# Three points in Salvador. What they share is said once.
defaults:
  currency: BRL
  time_zone: America/Bahia
  connector: IEC_62196_T2_COMBO
  terms:
    no_show_s: 600

points:
  - id: centro-01
    name: Centro 1
    location: {lat: -12.97111, lon: -38.51083, address: "Praça da Sé, 1"}
    max_power_w: 150000
    price_per_kwh_minor: 250
  - id: centro-02
    name: Centro 2
    location: {lat: -12.97111, lon: -38.5109}
    max_power_w: 150000
    price_per_kwh_minor: 250
    terms: {max_window_s: 7200}
  - id: barra-01
    name: Barra
    location:
      lat: -13.0103
      lon: -38.5328
    max_power_w: 22000
    connector: IEC_62196_T2
    price_per_kwh_minor: 180
