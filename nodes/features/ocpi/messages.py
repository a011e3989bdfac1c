"""Models of the messages that outside parties send, and the error for refusals. Unknown members are ignored."""

from datetime import UTC, datetime, timedelta
from enum import IntEnum
from typing import Annotated, Literal

from pydantic import AfterValidator, BaseModel, ConfigDict, Field, StrictBool, ValidationError

from nodes.domain.ocpi import EMSP, HUB
from nodes.util.iso_time import iso_time

_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_MILLISECOND = timedelta(milliseconds=1)
SECRET_PATTERN = r"^[!-~]{1,255}$"  # noqa: S105 - OCPI allows 64 characters, and some platforms use more
ID_PATTERN = r"^[ -~]{1,36}$"


class Status(IntEnum):
    """OCPI's ``status_code``."""

    SUCCESS = 1000
    CLIENT_ERROR = 2000
    INVALID = 2001
    NOT_ENOUGH_INFORMATION = 2002
    UNKNOWN_LOCATION = 2003
    UNKNOWN_TOKEN = 2004
    SERVER_ERROR = 3000
    UNABLE_TO_CALL = 3001
    UNSUPPORTED_VERSION = 3002
    NO_ENDPOINTS = 3003


class Refused(Exception):
    """Error that ends a party's request or a handshake. The text is meant for people."""

    def __init__(self, text: str, status: Status = Status.INVALID, http_status: int = 200) -> None:
        super().__init__(text)
        self.status = status
        self.http_status = http_status


def time_ms(text: str) -> int:
    """Parse an OCPI DateTime, which is in UTC unless it has an offset. Raises ``ValueError``."""
    moment = iso_time(text)
    return (moment.replace(tzinfo=moment.tzinfo or UTC) - _EPOCH) // _MILLISECOND


def time_text(at_ms: int) -> str:
    """Format a time as OCPI's DateTime. Milliseconds are included, so that two changes within a second differ."""
    return (_EPOCH + at_ms * _MILLISECOND).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def _checked_time(text: str) -> str:
    time_ms(text)
    return text


DateTime = Annotated[str, Field(max_length=40), AfterValidator(_checked_time)]
_Id = Annotated[str, Field(pattern=ID_PATTERN)]
_Reference = Annotated[str, Field(pattern=r"^[ -~]{0,36}$")]
_Text = Annotated[str, Field(pattern=r"^\P{Cc}{0,255}$")]
_Url = Annotated[str, Field(max_length=2_000)]
_Code = Annotated[str, Field(pattern=r"^[A-Za-z0-9_]{1,40}$")]


def read[M: BaseModel](model: type[M], data: object) -> M:
    """Validate data as a model, unwrapping a list with a single item. Raises ``Refused``."""
    try:
        return model.model_validate(data[0] if isinstance(data, list) and len(data) == 1 else data)
    except ValidationError as error:
        first = error.errors()[0]
        place = ".".join(map(str, first["loc"])) or model.__name__
        raise Refused(f"{place}: {first['msg']}") from None


class _Message(BaseModel):
    """Base of the OCPI objects. A validator is built at its first use, so a node without OCPI parties builds none."""

    model_config = ConfigDict(defer_build=True)


class Owned(_Message):
    """Base of the objects that name a party by ``country_code`` and ``party_id``."""

    country_code: Annotated[str, Field(pattern=r"^[A-Za-z]{2}$")]
    party_id: Annotated[str, Field(pattern=r"^[A-Za-z0-9]{3}$")]

    @property
    def owner(self) -> str:
        """The party's id, such as ``DE-NOR``."""
        return f"{self.country_code}-{self.party_id}".upper()


class BusinessDetails(_Message):
    """A company."""

    name: _Text


class CredentialsRole(Owned):
    """A party on a platform."""

    role: _Code
    business_details: BusinessDetails


class Credentials(_Message):
    """A platform's credentials: the token and URL with which to call the platform, and its roles."""

    token: Annotated[str, Field(pattern=SECRET_PATTERN)]
    url: _Url
    roles: list[CredentialsRole] = Field(min_length=1)
    hub_party_id: Annotated[str, Field(pattern=r"^[A-Za-z]{2}[A-Za-z0-9]{3}$")] | None = None

    @property
    def own_roles(self) -> tuple[tuple[str, str], ...]:
        """The platform's own roles. A hub of OCPI 2.3.0 lists its clients' roles, which change and are left out."""
        if self.hub_party_id is not None:
            return ((HUB, f"{self.hub_party_id[:2]}-{self.hub_party_id[2:]}".upper()),)
        return tuple(dict.fromkeys((role.role.upper(), role.owner) for role in self.roles))

    @property
    def company(self) -> str:
        """The company name of the platform's first eMSP or hub, or else of its first party."""
        return min(self.roles, key=lambda role: role.role not in (EMSP, HUB)).business_details.name


class Version(_Message):
    """A version that a platform offers."""

    version: _Text
    url: _Url


class Versions(_Message):
    """The versions that a platform offers."""

    versions: list[Version]


class Endpoint(_Message):
    """The URL at which a platform serves one side of a module."""

    identifier: _Text
    role: _Text | None = None
    url: _Url


class VersionDetails(_Message):
    """The endpoints of a version."""

    endpoints: list[Endpoint]


class Token(Owned):
    """A driver's card or app."""

    uid: _Id
    type: _Code
    contract_id: _Id
    visual_number: _Text | None = None
    issuer: _Text
    group_id: _Reference | None = None
    valid: StrictBool
    whitelist: Literal["ALWAYS", "ALLOWED", "ALLOWED_OFFLINE", "NEVER"]
    language: _Text | None = None
    default_profile_type: _Code | None = None
    energy_contract: dict[_Code, _Text | None] | None = Field(default=None, max_length=4)
    last_updated: DateTime

    @property
    def is_valid_offline(self) -> bool:
        """Whether the token allows a charge when the provider can't be asked."""
        return self.valid and self.whitelist != "NEVER"


class LocationReferences(_Message):
    """The place at which a card may charge."""

    location_id: _Id
    evse_uids: list[_Id] | None = None


class AuthorizationInfo(_Message):
    """A party's response about a card."""

    allowed: _Code
    token: Token
    location: LocationReferences | None = None
    authorization_reference: _Reference | None = None


class StartSession(_Message):
    """The command to start a session, which a driver gives in the provider's app."""

    response_url: _Url
    token: Token
    location_id: _Id
    evse_uid: _Reference | None = None
    connector_id: _Reference | None = None
    authorization_reference: _Reference | None = None


class StopSession(_Message):
    """The command to stop a session, which a driver gives in the provider's app."""

    response_url: _Url
    session_id: _Id
