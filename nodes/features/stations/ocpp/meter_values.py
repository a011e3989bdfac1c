"""Finds the energy register in the meter values of OCPP 1.6 and 2.x, whatever else a station samples."""

from collections.abc import Iterable
from decimal import Decimal, InvalidOperation

from nodes.domain.json_object import Json
from nodes.domain.stations.ocmf import ocmf_text, registers_in
from nodes.features.stations.ocpp.times import read_time

_REGISTER = "Energy.Active.Import.Register"
_UNITS = {"Wh": Decimal(1), "kWh": Decimal(1000)}
_FLOW_UNITS = {"W": Decimal(1), "kW": Decimal(1000), "A": Decimal(1), None: Decimal(1)}
_OUTLET = "Outlet"
_DIGITS_MAX = 15
_MOST_WH = 10**_DIGITS_MAX
_IN_WH = {"unit": "Wh"}
_POWER_MAX = 15
"""Largest accepted magnitude of a sample's multiplier, which is an exponent of ten."""


def registers(meter_values: Iterable[Json], now_ms: int) -> tuple[tuple[int, int], ...]:
    """Return the time and the register in Wh of each meter value with an energy register."""
    found = []
    for meter_value in meter_values:
        register_wh = register_of(meter_value["sampledValue"])
        if register_wh is not None:
            found.append((read_time(meter_value["timestamp"], now_ms), register_wh))
    return tuple(found)


def flow_of(meter_values: list[Json]) -> tuple[float | None, float | None]:
    """Return the last meter value's power in W, if the central system asked for it, and its highest current in A.

    A current without a phase is ignored, because some stations add the phases up. Values at the outlet take precedence
    over values from other locations.
    """
    powers_w: dict[str | None, float] = {}
    currents_a = {}
    last = [
        sampled
        for value in meter_values
        if value["timestamp"] == meter_values[-1]["timestamp"]
        for sampled in value["sampledValue"]
    ]
    for sample in sorted(last, key=lambda sampled: sampled.get("location", _OUTLET) == _OUTLET):
        measurand = sample.get("measurand")
        phase = sample.get("phase")
        if measurand not in ("Power.Active.Import", "Current.Import"):
            continue
        of_201 = sample.get("unitOfMeasure", {})
        factor = _FLOW_UNITS.get(sample.get("unit") or of_201.get("unit"))
        power = of_201.get("multiplier", 0)
        if (
            factor is None
            or abs(power) > _POWER_MAX
            or (value := _number(sample["value"], factor.scaleb(power))) is None
        ):
            continue
        if measurand == "Current.Import" and phase not in (None, "N"):
            currents_a[phase[:2]] = float(value)
        elif measurand == "Power.Active.Import" and sample.get("context") == "Trigger":
            powers_w[phase and phase[:2]] = float(value)
    return powers_w.get(None, sum(powers_w.values())) if powers_w else None, max(currents_a.values(), default=None)


def reading_at(at_ms: int, register_wh: int) -> tuple[tuple[int, int], ...]:
    """Return the reading of a start or stop, or no reading if the register is impossibly high.

    Some meters send all bits set when they can't be read.
    """
    return ((at_ms, max(0, register_wh)),) if register_wh <= _MOST_WH else ()


def register_of(samples: list[Json]) -> int | None:
    """Return the register in Wh; None if it isn't among the samples.

    Samples at the outlet are preferred to samples at other locations. At each location, the total is preferred to the
    sum of the phases. A signed value is the last resort.
    """
    energies = [sample for sample in samples if sample.get("measurand", _REGISTER) == _REGISTER]
    if not energies:
        return None
    if (usual_wh := _whole_wh(energies[0])) is not None:
        return usual_wh
    plain = [sample for sample in energies if sample.get("format") != "SignedData"]
    for at_outlet in (True, False):
        of_place = [sample for sample in plain if (sample.get("location", _OUTLET) == _OUTLET) is at_outlet]
        whole = next((wh for sample in of_place if "phase" not in sample and (wh := _wh(sample)) is not None), None)
        if whole is not None:
            return _rounded(whole)
        phases = {sample["phase"][:2]: _wh(sample) for sample in of_place if "phase" in sample}
        values = [phases[name] for name in ("L1", "L2", "L3") if phases.get(name) is not None]
        if values:
            return _rounded(sum(value for value in values if value is not None) + Decimal(0))
    signed = next((sample["value"] for sample in energies if sample.get("format") == "SignedData"), None)
    return None if signed is None else _signed_register(str(signed))


def _whole_wh(sample: Json) -> int | None:
    """Parse the usual kind of sample, whole watt-hours at the outlet; None for any other kind.

    This fast path is five times as fast as ``_wh``.
    """
    is_whole = "phase" not in sample and sample.get("location", _OUTLET) == _OUTLET
    is_in_wh = sample.get("unit", "Wh") == "Wh" and sample.get("unitOfMeasure", _IN_WH) == _IN_WH
    text = str(sample["value"])
    is_number = sample.get("format") != "SignedData" and text.isdecimal() and len(text) <= _DIGITS_MAX
    return int(text) if is_whole and is_in_wh and is_number else None


def _wh(sample: Json) -> Decimal | None:
    unit = sample.get("unit") or sample.get("unitOfMeasure", {}).get("unit", "Wh")
    power = sample.get("unitOfMeasure", {}).get("multiplier", 0)
    if unit not in _UNITS or abs(power) > _POWER_MAX:
        return None
    return _number(sample["value"], _UNITS[unit].scaleb(power))


def _number(value: object, factor: Decimal) -> Decimal | None:
    try:
        number = Decimal(str(value).strip().replace(",", ".")) * factor
    except InvalidOperation, ArithmeticError:
        return None
    return number if number.is_finite() and 0 <= number <= _MOST_WH else None


def _rounded(wh: Decimal) -> int:
    return int(wh.to_integral_value())


def _signed_register(text: str) -> int | None:
    """Return the last register of a value that is signed as OCMF."""
    found = list(registers_in(ocmf_text(text) or ""))
    return found[-1].wh if found else None
