"""Cost and energy in whole numbers: watt-hours, watts, and the currency's minor unit (cents, centavos)."""

from collections.abc import Iterable
from difflib import get_close_matches

CURRENCY_PATTERN = r"^[A-Z]{3}$"
NO_CURRENCY = "XXX"
"""ISO 4217's code for "no currency". Used for a simulated point that was given no price."""
_NO_MINOR_UNIT = frozenset("BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF".split())  # noqa: SIM905 - one line
_THREE_DIGITS = frozenset("BHD IQD JOD KWD LYD OMR TND".split())  # noqa: SIM905
_CODES = frozenset(
    """
    AED AFN ALL AMD ANG AOA ARS AUD AWG AZN BAM BBD BDT BGN BHD BIF BMD BND BOB BOV BRL BSD BTN BWP BYN BZD CAD CDF
    CHE CHF CHW CLF CLP CNY COP COU CRC CUC CUP CVE CZK DJF DKK DOP DZD EGP ERN ETB EUR FJD FKP GBP GEL GHS GIP GMD
    GNF GTQ GYD HKD HNL HRK HTG HUF IDR ILS INR IQD IRR ISK JMD JOD JPY KES KGS KHR KMF KPW KRW KWD KYD KZT LAK LBP
    LKR LRD LSL LYD MAD MDL MGA MKD MMK MNT MOP MRU MUR MVR MWK MXN MXV MYR MZN NAD NGN NIO NOK NPR NZD OMR PAB PEN
    PGK PHP PKR PLN PYG QAR RON RSD RUB RWF SAR SBD SCR SDG SEK SGD SHP SLE SLL SOS SRD SSP STN SVC SYP SZL THB TJS
    TMT TND TOP TRY TTD TWD TZS UAH UGX USD USN UYI UYU UYW UZS VED VES VND VUV WST XAD XAF XAG XAU XBA XBB XBC XBD
    XCD XCG XDR XOF XPD XPF XPT XSU XTS XUA XXX YER ZAR ZMW ZWG ZWL
    """.split()  # noqa: SIM905
)
"""The codes of ISO 4217 (as of 2026), including some that were withdrawn in recent years."""


def why_no_currency(code: str) -> str | None:
    """Return why a code is refused for a new point or tariff, or None if the code is in ISO 4217."""
    if code in _CODES:
        return None
    swapped = [known for known in sorted(_CODES) if sorted(known) == sorted(code)]
    near = swapped or get_close_matches(code, CURRENCY_SIGNS, 1)
    return f"{code} is no currency code of ISO 4217" + (f"; did you mean {' or '.join(near)}?" if near else "")


def minor_digits(currency: str) -> int:
    """Return the number of decimals of a currency by ISO 4217 (as of 2026): BRL 2, JPY 0, KWD 3."""
    return 0 if currency in _NO_MINOR_UNIT else 3 if currency in _THREE_DIGITS else 2


def only_currency(currencies: Iterable[str]) -> str | None:
    """Return the currency that all of some points have, or None if they have none, or several."""
    distinct = set(currencies) - {NO_CURRENCY}
    return distinct.pop() if len(distinct) == 1 else None


CURRENCY_SIGNS = {"BRL": "R$", "EUR": "€", "GBP": "£", "USD": "$"}
MS_PER_HOUR = 3_600_000


def cost_minor(energy_wh: int, price_per_kwh_minor: int) -> int:
    """Return the price of ``energy_wh`` in the currency's minor unit, rounded half up. Both arguments are >= 0."""
    assert energy_wh >= 0
    assert price_per_kwh_minor >= 0
    return (energy_wh * price_per_kwh_minor + 500) // 1000


ENERGY_TOLERANCE_PERCENT = 20
"""How far the energy of a session may exceed nominal power times time, and the battery's free capacity.

Mains voltage, and with it the power, may be 10 % above nominal (EN 50160), a meter of class A may read 2 % too much
(EN 50470-3), and of the metered energy up to 15 % is lost on its way into the battery.
"""


def energy_limit_wh(power_w: int, duration_ms: int) -> int:
    """Return the maximum energy that ``power_w`` delivers in ``duration_ms``, in whole watt-hours, rounded down."""
    assert power_w >= 0
    return power_w * max(0, duration_ms) // MS_PER_HOUR


def plausible_energy_wh(power_w: int, duration_ms: int, capacity_wh: int | None) -> int:
    """Return the maximum energy that a meter may show after ``duration_ms``, including the tolerance.

    ``capacity_wh`` is the battery's free capacity, if known.
    """
    limit_wh = energy_limit_wh(power_w, duration_ms)
    if capacity_wh is not None:
        limit_wh = min(limit_wh, max(0, capacity_wh))
    return limit_wh * (100 + ENERGY_TOLERANCE_PERCENT) // 100
