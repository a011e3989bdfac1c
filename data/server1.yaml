# Points of server1, read at every start (docs/reference/points_files.md).
company: Recarga Costa Leste

defaults:
  currency: BRL
  time_zone: America/Bahia
  terms: {no_show_s: 900, max_window_s: 14400, max_reservations: 5, max_reserved_s: 43200}

tariffs:
  city:
    energy: 1.89
    times:
      - {from: "18:00", until: "21:00", energy: 2.49}
      - {from: "23:00", until: "06:00", energy: 1.29}
    idle: {after_min: 15, per_min: 0.25}
    taxes: {ICMS: {percent: 18, basis: gross}}
    tax_included: yes
    groups: {residents: residents}
  fast:
    energy: 2.399
    start_fee: 2
    idle: {after_min: 5, per_min: 1}
    taxes: {ICMS: {percent: 18, basis: gross}}
    tax_included: yes
  residents: {energy: 1.29, taxes: {ICMS: {percent: 18, basis: gross}}, tax_included: yes}

groups:
  residents: [bruno, davi]

points:
  - id: salvador-01
    name: Salvador 1
    location: {lat: -12.9711, lon: -38.5108, address: "Rodoviária, Salvador - BA"}
    max_power_w: 22000
    connector: IEC_62196_T2
    price_per_kwh_minor: 189
  - id: salvador-02
    name: Salvador 2
    location: {lat: -12.9651, lon: -38.5058, address: "Lapinha, Salvador - BA"}
    max_power_w: 11000
    connector: IEC_62196_T2
    price_per_kwh_minor: 159
  - id: feira-de-santana-01
    name: Feira de Santana 1
    location: {lat: -12.2664, lon: -38.9663, address: "Mercado Municipal, Feira de Santana - BA"}
    max_power_w: 50000
    connector: CHADEMO
    price_per_kwh_minor: 209
  - id: feira-de-santana-02
    name: Feira de Santana 2
    location: {lat: -12.2604, lon: -38.9613, address: "Shopping, Feira de Santana - BA"}
    max_power_w: 7400
    connector: IEC_62196_T2
    price_per_kwh_minor: 149
  - id: ilheus-01
    name: Ilhéus 1
    location: {lat: -14.7889, lon: -39.0494, address: "Orla, Ilhéus - BA"}
    max_power_w: 120000
    connector: IEC_62196_T2_COMBO
    price_per_kwh_minor: 239
  - id: ilheus-02
    name: Ilhéus 2
    location: {lat: -14.7829, lon: -39.0444, address: "Parque da Cidade, Ilhéus - BA"}
    max_power_w: 150000
    connector: IEC_62196_T2_COMBO
    price_per_kwh_minor: 249
  - id: aracaju-01
    name: Aracaju 1
    location: {lat: -10.9111, lon: -37.0717, address: "Centro, Aracaju - SE"}
    max_power_w: 350000
    connector: IEC_62196_T2_COMBO
    price_per_kwh_minor: 279
    time_zone: America/Maceio
  - id: aracaju-02
    name: Aracaju 2
    location: {lat: -10.9051, lon: -37.0667, address: "Estação, Aracaju - SE"}
    max_power_w: 60000
    connector: IEC_62196_T2_COMBO
    price_per_kwh_minor: 219
    time_zone: America/Maceio
  - id: maceio-01
    name: Maceió 1
    location: {lat: -9.6658, lon: -35.7353, address: "Shopping, Maceió - AL"}
    max_power_w: 22000
    connector: IEC_62196_T2
    tariff: city
    time_zone: America/Maceio
  - id: maceio-02
    name: Maceió 2
    location: {lat: -9.6598, lon: -35.7303, address: "Praça Central, Maceió - AL"}
    max_power_w: 11000
    connector: IEC_62196_T2
    tariff: city
    time_zone: America/Maceio
  - id: recife-01
    name: Recife 1
    location: {lat: -8.0631, lon: -34.8711, address: "Parque da Cidade, Recife - PE"}
    max_power_w: 50000
    connector: CHADEMO
    tariff: fast
    time_zone: America/Recife
  - id: recife-02
    name: Recife 2
    location: {lat: -8.0571, lon: -34.8661, address: "Rodoviária, Recife - PE"}
    max_power_w: 7400
    connector: IEC_62196_T2
    tariff: city
    time_zone: America/Recife
  - id: caruaru-01
    name: Caruaru 1
    location: {lat: -8.2836, lon: -35.9761, address: "Estação, Caruaru - PE"}
    max_power_w: 120000
    connector: IEC_62196_T2_COMBO
    tariff: fast
    time_zone: America/Recife
  - id: caruaru-02
    name: Caruaru 2
    location: {lat: -8.2776, lon: -35.9711, address: "Mercado Municipal, Caruaru - PE"}
    max_power_w: 150000
    connector: IEC_62196_T2_COMBO
    tariff: fast
    time_zone: America/Recife
  - id: joao-pessoa-01
    name: João Pessoa 1
    location: {lat: -7.115, lon: -34.8631, address: "Praça Central, João Pessoa - PB"}
    max_power_w: 350000
    connector: IEC_62196_T2_COMBO
    price_per_kwh_minor: 279
    time_zone: America/Fortaleza
  - id: joao-pessoa-02
    name: João Pessoa 2
    location: {lat: -7.109, lon: -34.8581, address: "Orla, João Pessoa - PB"}
    max_power_w: 60000
    connector: IEC_62196_T2_COMBO
    price_per_kwh_minor: 219
    time_zone: America/Fortaleza
