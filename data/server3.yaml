# Points of server3, read at every start (docs/reference/points_files.md).
company: Recarga Sul

defaults:
  currency: BRL
  time_zone: America/Sao_Paulo
  terms: {no_show_s: 900, max_window_s: 14400, max_reservations: 5, max_reserved_s: 43200}

points:
  - id: curitiba-01
    name: Curitiba 1
    location: {lat: -25.4284, lon: -49.2733, address: "Praça Tiradentes, Curitiba - PR"}
    max_power_w: 50000
    connector: CHADEMO
    price_per_kwh_minor: 209
  - id: curitiba-02
    name: Curitiba 2
    location: {lat: -25.4224, lon: -49.2683, address: "Parque da Cidade, Curitiba - PR"}
    max_power_w: 7400
    connector: IEC_62196_T2
    price_per_kwh_minor: 149
  - id: morretes-01
    name: Morretes 1
    location: {lat: -25.4769, lon: -48.8342, address: "Posto da Serra, Morretes - PR"}
    max_power_w: 120000
    connector: IEC_62196_T2_COMBO
    price_per_kwh_minor: 239
  - id: morretes-02
    name: Morretes 2
    location: {lat: -25.4709, lon: -48.8292, address: "Estação, Morretes - PR"}
    max_power_w: 150000
    connector: IEC_62196_T2_COMBO
    price_per_kwh_minor: 249
  - id: joinville-01
    name: Joinville 1
    location: {lat: -26.3045, lon: -48.8487, address: "Shopping, Joinville - SC"}
    max_power_w: 350000
    connector: IEC_62196_T2_COMBO
    price_per_kwh_minor: 279
  - id: joinville-02
    name: Joinville 2
    location: {lat: -26.2985, lon: -48.8437, address: "Praça Central, Joinville - SC"}
    max_power_w: 60000
    connector: IEC_62196_T2_COMBO
    price_per_kwh_minor: 219
  - id: florianopolis-01
    name: Florianópolis 1
    location: {lat: -27.5954, lon: -48.548, address: "Parque da Cidade, Florianópolis - SC"}
    max_power_w: 22000
    connector: IEC_62196_T2
    price_per_kwh_minor: 189
  - id: florianopolis-02
    name: Florianópolis 2
    location: {lat: -27.5894, lon: -48.543, address: "Rodoviária, Florianópolis - SC"}
    max_power_w: 11000
    connector: IEC_62196_T2
    price_per_kwh_minor: 159
  - id: blumenau-01
    name: Blumenau 1
    location: {lat: -26.9194, lon: -49.0661, address: "Estação, Blumenau - SC"}
    max_power_w: 50000
    connector: CHADEMO
    price_per_kwh_minor: 209
  - id: blumenau-02
    name: Blumenau 2
    location: {lat: -26.9134, lon: -49.0611, address: "Mercado Municipal, Blumenau - SC"}
    max_power_w: 7400
    connector: IEC_62196_T2
    price_per_kwh_minor: 149
  - id: porto-alegre-01
    name: Porto Alegre 1
    location: {lat: -30.0346, lon: -51.2177, address: "Praça Central, Porto Alegre - RS"}
    max_power_w: 120000
    connector: IEC_62196_T2_COMBO
    price_per_kwh_minor: 239
  - id: porto-alegre-02
    name: Porto Alegre 2
    location: {lat: -30.0286, lon: -51.2127, address: "Orla, Porto Alegre - RS"}
    max_power_w: 150000
    connector: IEC_62196_T2_COMBO
    price_per_kwh_minor: 249
  - id: gramado-01
    name: Gramado 1
    location: {lat: -29.3789, lon: -50.8733, address: "Rodoviária, Gramado - RS"}
    max_power_w: 350000
    connector: IEC_62196_T2_COMBO
    price_per_kwh_minor: 279
  - id: gramado-02
    name: Gramado 2
    location: {lat: -29.3729, lon: -50.8683, address: "Posto da Serra, Gramado - RS"}
    max_power_w: 60000
    connector: IEC_62196_T2_COMBO
    price_per_kwh_minor: 219
  - id: pelotas-01
    name: Pelotas 1
    location: {lat: -31.7654, lon: -52.3376, address: "Mercado Municipal, Pelotas - RS"}
    max_power_w: 22000
    connector: IEC_62196_T2
    price_per_kwh_minor: 189
  - id: pelotas-02
    name: Pelotas 2
    location: {lat: -31.7594, lon: -52.3326, address: "Shopping, Pelotas - RS"}
    max_power_w: 11000
    connector: IEC_62196_T2
    price_per_kwh_minor: 159
