"""Names and positions of places in Recife and Olinda, for points that people look at. The positions are approximate."""

from nodes.domain.json_object import Json
from sim.city.city import City

_PLACES = (
    ("Marco Zero", "Av. Alfredo Lisboa, Recife", -8.0631, -34.8711),
    ("Parque da Jaqueira", "Av. Rui Barbosa, Recife", -8.0378, -34.9037),
    ("Praça de Boa Viagem", "Av. Boa Viagem, Recife", -8.1322, -34.9003),
    ("Mercado de São José", "Praça Dom Vital, Recife", -8.0683, -34.8776),
    ("Alto da Sé", "Rua Bispo Coutinho, Olinda", -8.0133, -34.8503),
    ("Shopping RioMar", "Av. República do Líbano, Recife", -8.0862, -34.8946),
    ("Praça do Derby", "Av. Agamenon Magalhães, Recife", -8.0567, -34.8990),
    ("Praça de Casa Forte", "Av. 17 de Agosto, Recife", -8.0339, -34.9197),
    ("Aeroporto dos Guararapes", "Praça Ministro Salgado Filho, Recife", -8.1264, -34.9230),
    ("Paço Alfândega", "Rua da Alfândega, Recife", -8.0640, -34.8735),
    ("Mercado da Madalena", "Rua Real da Torre, Recife", -8.0535, -34.9092),
    ("Centro de Convenções", "Av. Professor Andrade Bezerra, Olinda", -8.0307, -34.8703),
    ("Parque 13 de Maio", "Rua João Lira, Recife", -8.0567, -34.8819),
    ("Campus da UFPE", "Av. Professor Moraes Rego, Recife", -8.0511, -34.9509),
    ("Primeiro Jardim", "Av. Boa Viagem, Recife", -8.1051, -34.8885),
    ("Mercado da Encruzilhada", "Rua Dr. José Maria, Recife", -8.0367, -34.8911),
    ("Ilha do Leite", "Rua Senador José Henrique, Recife", -8.0637, -34.8954),
    ("Praça do Carmo", "Av. Liberdade, Olinda", -8.0177, -34.8497),
    ("Shopping Recife", "Rua Padre Carapuceiro, Recife", -8.1189, -34.9047),
    ("Sítio da Trindade", "Estrada do Arraial, Recife", -8.0295, -34.9133),
    ("Forte das Cinco Pontas", "Praça das Cinco Pontas, Recife", -8.0719, -34.8809),
    ("Parque Dona Lindu", "Av. Boa Viagem, Recife", -8.1423, -34.9045),
    ("Rua da Hora", "Espinheiro, Recife", -8.0434, -34.8937),
    ("Mercado de Afogados", "Estrada dos Remédios, Recife", -8.0777, -34.9098),
    ("Casa da Cultura", "Rua Floriano Peixoto, Recife", -8.0657, -34.8829),
    ("Shopping Tacaruna", "Av. Governador Agamenon Magalhães, Recife", -8.0372, -34.8712),
    ("Praia do Pina", "Av. Engenheiro Antônio de Góes, Recife", -8.0944, -34.8829),
    ("Praça do Entroncamento", "Av. Rosa e Silva, Recife", -8.0484, -34.8987),
    ("Mercado da Ribeira", "Rua Bernardo Vieira de Melo, Olinda", -8.0164, -34.8523),
    ("Ilha do Retiro", "Av. Sport Clube do Recife, Recife", -8.0629, -34.9030),
    ("Museu do Homem do Nordeste", "Av. 17 de Agosto, Recife", -8.0283, -34.9213),
    ("Terminal Joana Bezerra", "Rua Imperial, Recife", -8.0726, -34.8930),
    ("Segundo Jardim", "Av. Boa Viagem, Recife", -8.1157, -34.8929),
    ("Rua da Aurora", "Boa Vista, Recife", -8.0595, -34.8800),
    ("Plaza Casa Forte", "Rua Dr. João Santos Filho, Recife", -8.0367, -34.9130),
    ("Estádio do Arruda", "Av. Beberibe, Recife", -8.0266, -34.8911),
    ("Largo da Paz", "Afogados, Recife", -8.0762, -34.9062),
    ("Praça da República", "Santo Antônio, Recife", -8.0607, -34.8776),
    ("Campus da UFRPE", "Rua Dom Manuel de Medeiros, Recife", -8.0146, -34.9496),
    ("Shopping Boa Vista", "Rua do Giriquiti, Recife", -8.0587, -34.8885),
    ("Praça de Campo Grande", "Av. Professor José dos Anjos, Recife", -8.0316, -34.8822),
    ("Jardim Botânico", "BR-232, Recife", -8.0770, -34.9660),
    ("Porto Digital", "Rua do Apolo, Recife", -8.0618, -34.8727),
    ("Estádio dos Aflitos", "Av. Rosa e Silva, Recife", -8.0407, -34.8972),
    ("Fortim do Queijo", "Praça João Pessoa, Olinda", -8.0182, -34.8454),
    ("Mercado de Casa Amarela", "Rua Padre Lemos, Recife", -8.0266, -34.9174),
    ("Mercado da Boa Vista", "Rua de Santa Cruz, Recife", -8.0606, -34.8893),
    ("Praça da Várzea", "Rua Francisco Lacerda, Recife", -8.0450, -34.9590),
    ("Parque Santana", "Rua Jorge Gomes de Sá, Recife", -8.0372, -34.9162),
    ("Praça Chora Menino", "Rua Dom Bosco, Recife", -8.0590, -34.8930),
    ("Parque da Macaxeira", "Av. Norte, Recife", -8.0157, -34.9290),
    ("Cais do Sertão", "Av. Alfredo Lisboa, Recife", -8.0598, -34.8702),
    ("Rua Conde de Irajá", "Torre, Recife", -8.0459, -34.9106),
    ("Praça do Hipódromo", "Hipódromo, Recife", -8.0333, -34.8857),
    ("Hospital Português", "Av. Agamenon Magalhães, Recife", -8.0625, -34.8985),
    ("Praça de Apipucos", "Rua Apipucos, Recife", -8.0207, -34.9327),
    ("Memorial Arcoverde", "Complexo de Salgadinho, Olinda", -8.0348, -34.8692),
    ("Ginásio Pernambucano", "Rua da Aurora, Recife", -8.0577, -34.8806),
    ("Instituto Ricardo Brennand", "Alameda Antônio Brennand, Recife", -8.0652, -34.9634),
    ("Praia de Casa Caiada", "Av. Ministro Marcos Freire, Olinda", -7.9905, -34.8390),
)
_APART = 0.00043
"""Degrees between two points of a place: about 48 m. Not a multiple of 0.0001, so that no two places share a position."""


def place_points(city: City) -> None:
    """Give a city's generated points names, addresses and positions of places. Their ids stay."""
    for at, file in enumerate(city.files.values()):
        for number, point in enumerate(file["points"]):
            point.update(_place(number * len(city.files) + at))


def _place(number: int) -> Json:
    """Return the name and location of a point; each round over all places adds one point to each."""
    round_, at = divmod(number, len(_PLACES))
    name, address, lat, lon = _PLACES[at]
    row, column = divmod(round_, 10)
    location = {"lat": round(lat + row * _APART, 6), "lon": round(lon + column * _APART, 6), "address": address}
    return {"name": name if round_ == 0 else f"{name} {round_ + 1}", "location": location}
