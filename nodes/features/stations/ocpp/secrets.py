"""Hides the secrets in OCPP messages: passwords, keys, PINs, credentials in URLs, and the identifiers of apps.

Vendors name their configuration keys freely, so secrets are recognised by parts of their names. In doubt, more is
hidden.
"""

import re
from typing import Any

import orjson

from nodes.util.redaction import redacted_url

HIDDEN = "***"
_WORDS = r"passw|passphrase|pwd|secret|credential|psk|bearer|keycode|(?:auth\w{0,9}|api|private|shared)[_ -]?key"
_SECRET_WORD = re.compile(rf"{_WORDS}|(?<!id)token|\b(?:sim)?pin\b", re.IGNORECASE)
_SECRET_NAME = re.compile(rf"{_WORDS}|(?:(?<!id)token|(?<!public)key|pin|pincode|puk|pass)$", re.IGNORECASE)
_APP_TAG = re.compile(r"APP[A-Z2-7]{13}", re.IGNORECASE)
_URL = re.compile(r"[A-Za-z][A-Za-z0-9+.-]{0,15}://|[^\s:/]{1,100}:[^\s@]{1,100}@")
_URL_CHARS_MAX = 1_000
_CHECKED_BYTES_MAX = 8_192
"""A larger payload is assumed to hold a secret, because searching it would hold up the node."""
_NAME = re.compile(r"[A-Za-z_.]{1,50}")
_NAMING = ("key", "name", "unknownkey", "configurationkey")
"""Members that name a setting."""
_BESIDE_A_SECRET = (
    *("key", "name", "instance", "component", "variable", "readonly", "type", "mutability", "datatype"),
    *("status", "attributestatus", "attributetype", "variableattribute", "setvariableresult", "getvariableresult"),
    *("configurationkey", "unknownkey"),
)
"""The members that stay visible in an object that holds a secret, and in the response to such an object."""
_HEAD = re.compile(r'\W{0,20}?\[\s{0,20}(?:2\s{0,20},\s{0,20}"[^"]{1,36}"\s{0,20},|[34]\s{0,20},)\s{0,20}"[^"]{1,50}"')
_OF_METERS = re.compile(r'"(?:MeterValues|StopTransaction|TransactionEvent)"$')
_RISKY = re.compile(r'value|"data"|location|[\w+.-]{0,16}:\\?/|[^\s"]{0,200}@', re.IGNORECASE)


def is_secret_name(name: str) -> bool:
    """Whether a setting or member of that name holds a secret."""
    return _SECRET_NAME.search(name) is not None


def is_app_tag(id_tag: str) -> bool:
    """Whether a card's identifier has the form that nodes generate for starts by app."""
    return _APP_TAG.search(id_tag) is not None


def has_secret(payload: object) -> bool:
    """Whether a payload holds a secret that the other side may quote.

    Identifiers of apps don't count, because they are recognised wherever they appear.
    """
    return len(orjson.dumps(payload)) > _CHECKED_BYTES_MAX or bool(shown_json(payload, hides_tags=False) != payload)


def shown_text(text: str, *, hides_tags: bool = True) -> str:
    """Return a free text or a setting's value without its secrets."""
    if hides_tags:
        text = _APP_TAG.sub(f"APP{HIDDEN}", text)
    if ":" in text and (url := _URL.search(text)) is not None:
        text = text[: url.start()] + (redacted_url(text[url.start() :]) if len(text) <= _URL_CHARS_MAX else HIDDEN)
    if _SECRET_WORD.search(text) is not None and _NAME.fullmatch(text) is None:
        return HIDDEN
    return text


def shown_json(value: Any, *, is_secret: bool = False, hides_tags: bool = True) -> Any:
    """Return a payload without its secrets. ``is_secret``: any member may hold a secret."""
    if isinstance(value, list):
        return [shown_json(item, is_secret=is_secret, hides_tags=hides_tags) for item in value]
    if not isinstance(value, dict):
        return shown_text(value, hides_tags=hides_tags) if isinstance(value, str) else value
    is_secret = is_secret or _names_a_secret(value)
    shown = {}
    for name, member in value.items():
        lower = name.lower()
        is_vpn_key = lower == "key" and "server" in value
        is_hidden = lower not in _BESIDE_A_SECRET if is_secret else lower not in _NAMING and is_secret_name(name)
        if is_hidden or is_vpn_key:
            shown[name] = HIDDEN
        elif lower in _NAMING and isinstance(member, str) and re.fullmatch(r"[\w.-]{1,50}", member):
            shown[name] = member
        else:
            shown[name] = shown_json(member, is_secret=is_secret, hides_tags=hides_tags)
    return shown


def shown_fragment(text: str, *, is_secret: bool = False) -> str:
    """Return the harmless beginning of a message that is unreadable or truncated.

    The rest is hidden, because a secret value may come before its name, and the name may be missing.
    """
    text = text.replace("\0", "")
    head = found[0] if (found := _HEAD.match(text)) is not None else ""
    rest = text[len(head) :]
    if is_secret or _SECRET_WORD.search(rest) is not None or re.search(r'"(?:key|variable)"', rest, re.IGNORECASE):
        rest = HIDDEN
    elif _OF_METERS.search(head) is None and (risky := _RISKY.search(rest)) is not None:
        rest = rest[: risky.start()] + HIDDEN
    elif (url := _URL.search(rest)) is not None:
        rest = rest[: url.start()] + HIDDEN
    return re.sub(r"(?i)APP[A-Z2-7]{1,12}$", f"APP{HIDDEN}", _APP_TAG.sub(f"APP{HIDDEN}", head + rest))


def _names_a_secret(holder: dict[str, Any]) -> bool:
    """Whether an object is a secret setting, or a card that is a PIN."""
    members = {name.lower(): member for name, member in holder.items()}
    names = [members.get("key"), members.get("name"), members.get("variable")]
    if isinstance(variable := members.get("variable"), dict):
        names = list(variable.values())
    is_pin = str(members.get("type")).lower() == "keycode"
    return is_pin or any(isinstance(name, str) and is_secret_name(name) for name in names)
