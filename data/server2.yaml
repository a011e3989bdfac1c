# Points of server2, read at every start (docs/reference/points_files.md).
company: Recarga Sudeste

defaults:
  currency: BRL
  time_zone: America/Sao_Paulo
  terms: {no_show_s: 900, max_window_s: 14400, max_reservations: 5, max_reserved_s: 43200}

points:
  - id: sao-paulo-01
    name: São Paulo 1
    location: {lat: -23.5505, lon: -46.6333, address: "Mercado Municipal, São Paulo - SP"}
    max_power_w: 60000
    connector: IEC_62196_T2_COMBO
    price_per_kwh_minor: 219
  - id: sao-paulo-02
    name: São Paulo 2
    location: {lat: -23.5445, lon: -46.6283, address: "Shopping, São Paulo - SP"}
    max_power_w: 120000
    connector: IEC_62196_T2_COMBO
    price_per_kwh_minor: 239
  - id: campinas-01
    name: Campinas 1
    location: {lat: -22.9056, lon: -47.0608, address: "Largo do Rosário, Campinas - SP"}
    max_power_w: 11000
    connector: IEC_62196_T2
    price_per_kwh_minor: 159
  - id: campinas-02
    name: Campinas 2
    location: {lat: -22.8996, lon: -47.0558, address: "Parque da Cidade, Campinas - SP"}
    max_power_w: 350000
    connector: IEC_62196_T2_COMBO
    price_per_kwh_minor: 279
  - id: ubatuba-01
    name: Ubatuba 1
    location: {lat: -23.4339, lon: -45.0711, address: "Posto da Serra, Ubatuba - SP"}
    max_power_w: 7400
    connector: IEC_62196_T2
    price_per_kwh_minor: 149
  - id: ubatuba-02
    name: Ubatuba 2
    location: {lat: -23.4279, lon: -45.0661, address: "Estação, Ubatuba - SP"}
    max_power_w: 22000
    connector: IEC_62196_T2
    price_per_kwh_minor: 189
  - id: rio-de-janeiro-01
    name: Rio de Janeiro 1
    location: {lat: -22.9068, lon: -43.1729, address: "Shopping, Rio de Janeiro - RJ"}
    max_power_w: 150000
    connector: IEC_62196_T2_COMBO
    price_per_kwh_minor: 249
  - id: rio-de-janeiro-02
    name: Rio de Janeiro 2
    location: {lat: -22.9008, lon: -43.1679, address: "Praça Central, Rio de Janeiro - RJ"}
    max_power_w: 50000
    connector: CHADEMO
    price_per_kwh_minor: 209
  - id: paraty-01
    name: Paraty 1
    location: {lat: -23.2178, lon: -44.7131, address: "Parque da Cidade, Paraty - RJ"}
    max_power_w: 60000
    connector: IEC_62196_T2_COMBO
    price_per_kwh_minor: 219
  - id: paraty-02
    name: Paraty 2
    location: {lat: -23.2118, lon: -44.7081, address: "Rodoviária, Paraty - RJ"}
    max_power_w: 120000
    connector: IEC_62196_T2_COMBO
    price_per_kwh_minor: 239
  - id: petropolis-01
    name: Petrópolis 1
    location: {lat: -22.505, lon: -43.1786, address: "Estação, Petrópolis - RJ"}
    max_power_w: 11000
    connector: IEC_62196_T2
    price_per_kwh_minor: 159
  - id: petropolis-02
    name: Petrópolis 2
    location: {lat: -22.499, lon: -43.1736, address: "Mercado Municipal, Petrópolis - RJ"}
    max_power_w: 350000
    connector: IEC_62196_T2_COMBO
    price_per_kwh_minor: 279
  - id: belo-horizonte-01
    name: Belo Horizonte 1
    location: {lat: -19.9191, lon: -43.9386, address: "Praça Central, Belo Horizonte - MG"}
    max_power_w: 7400
    connector: IEC_62196_T2
    price_per_kwh_minor: 149
  - id: belo-horizonte-02
    name: Belo Horizonte 2
    location: {lat: -19.9131, lon: -43.9336, address: "Praça Sete, Belo Horizonte - MG"}
    max_power_w: 22000
    connector: IEC_62196_T2
    price_per_kwh_minor: 189
  - id: ouro-preto-01
    name: Ouro Preto 1
    location: {lat: -20.3856, lon: -43.5035, address: "Rodoviária, Ouro Preto - MG"}
    max_power_w: 150000
    connector: IEC_62196_T2_COMBO
    price_per_kwh_minor: 249
  - id: ouro-preto-02
    name: Ouro Preto 2
    location: {lat: -20.3796, lon: -43.4985, address: "Posto da Serra, Ouro Preto - MG"}
    max_power_w: 50000
    connector: CHADEMO
    price_per_kwh_minor: 209
