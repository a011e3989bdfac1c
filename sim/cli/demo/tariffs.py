"""Tariffs and a group of drivers for the network of ``recarga up``."""

from sim.city.city import City

_TIME_ZONE = "America/Recife"
_COMMON = {"currency": "BRL", "taxes": {"ICMS": 18}, "tax_included": True}
_TARIFFS = {
    "city": {
        "energy": 1.89,
        "times": [
            {"from": "18:00", "until": "21:00", "energy": 2.49},
            {"from": "23:00", "until": "06:00", "energy": 1.29},
        ],
        "idle": {"after_min": 15, "per_min": 0.25},
        "groups": {"residents": "residents"},
        **_COMMON,
    },
    "express": {"energy": 2.399, "start_fee": 2, "idle": {"after_min": 5, "per_min": 1}, **_COMMON},
    "residents": {"energy": 1.29, **_COMMON},
}
_GROUPS = {"residents": ["bruno", "davi"]}
_COMPANIES = ("Recarga Sol", "Recarga Maré", "Recarga Brisa")
_IN_TURN = (None, "city", "express")
"""The tariffs that points get in turn. With None, the point keeps the plain price per kWh."""


def add_tariffs(city: City) -> None:
    """Give every point a time zone, two of every three points a tariff, and the first companies a name."""
    for file, company in zip(city.files.values(), _COMPANIES, strict=False):
        file["company"] = company
    for file in city.files.values():
        file["tariffs"] = _TARIFFS
        file["groups"] = _GROUPS
        for number, point in enumerate(file["points"]):
            point["time_zone"] = _TIME_ZONE
            if tariff := _IN_TURN[number % len(_IN_TURN)]:
                point["tariff"] = tariff
