"""The subjects and bodies of mails, in English and Brazilian Portuguese."""

from datetime import UTC, datetime
from zoneinfo import ZoneInfo

from nodes.domain.billing.usage import full_since_ms
from nodes.domain.mail import Contact, Mail, MailKind
from nodes.domain.point import Point
from nodes.domain.reservation import Reservation
from nodes.domain.session import Session
from nodes.domain.tariffs.pricing import money_text, price_usage, reservation_usage, summary
from nodes.domain.tariffs.rules import zone_of
from nodes.ports import Letter

_SUBJECTS = {
    MailKind.BOOKED: ("{} is reserved for you", "{} está reservado para você"),
    MailKind.NO_SHOW: ("Your reservation at {} is about to lapse", "Sua reserva em {} está prestes a expirar"),
    MailKind.FULL: ("Your car has stopped charging at {}", "Seu carro parou de carregar em {}"),
    MailKind.IDLE_FEE: ("An idle fee begins soon at {}", "A taxa de ociosidade começa em breve em {}"),
}
_TEXTS = {
    "time": ("%Y-%m-%d %H:%M", "%d/%m/%Y %H:%M"),
    "greeting": ("Hello {},", "Olá, {},"),
    "booked": ("Your wait is over: a point has become free.", "Sua espera acabou: um ponto ficou livre."),
    "window": ("{} is reserved for you from {} to {}.", "{} está reservado para você de {} até {}."),
    "release": (
        "Start charging by {}, or the point is released for other drivers.",
        "Inicie a recarga até {}, senão o ponto será liberado para outros motoristas.",
    ),
    "free": (
        "If you no longer need it, please cancel. That costs nothing.",
        "Se não precisar mais dele, cancele a reserva. Não há cobrança.",
    ),
    "no_show_fee": ("If you don't come, the fee is {}.", "Se você não comparecer, a taxa é de {}."),
    "idle": (
        "Your car at {} has taken no power since {}. Please free the point for the next driver.",
        "Seu carro em {} não carrega desde {}. Por favor, libere o ponto para o próximo motorista.",
    ),
    "idle_fee": ("An idle fee applies from {}. Prices: {}.", "Há taxa de ociosidade a partir de {}. Preços: {}."),
    "zone": ("Time zone: {}", "Fuso horário: {}"),
}


class _Wording:
    """Texts, times and amounts for one driver at one point."""

    def __init__(self, language: str, zone: str | None) -> None:
        self.language = language
        self.zone = zone or "UTC"
        self.is_portuguese = language == "pt"
        self._zone_info = UTC if zone is None else ZoneInfo(zone)

    def say(self, key: str, *values: str) -> str:
        return _TEXTS[key][self.is_portuguese].format(*values)

    def time(self, at_ms: int) -> str:
        return datetime.fromtimestamp(at_ms / 1000, self._zone_info).strftime(self.say("time"))

    def money(self, amount_minor: int, currency: str) -> str:
        amount = money_text(amount_minor, currency)
        return f"{currency} {amount.replace('.', ',') if self.is_portuguese else amount}"


def compose(mail: Mail, point: Point, contact: Contact) -> Letter:
    """Return a mail as its driver reads it."""
    wording = _Wording(contact.language, zone_of(point.spec, point.tariffs.site_of(point.id)))
    if isinstance(mail.booking, Session):
        lines = _about_session(mail.booking, point, wording)
    else:
        lines = _about_reservation(mail.booking, point, wording)
    if mail.kind is MailKind.BOOKED:
        lines.insert(0, wording.say("booked"))
    paragraphs = wording.say("greeting", contact.id), "\n".join(lines), wording.say("zone", wording.zone)
    subject = _SUBJECTS[mail.kind][wording.is_portuguese].format(point.spec.name)
    if mail.kind is MailKind.BOOKED and isinstance(mail.booking, Reservation):
        subject += f": {wording.time(mail.booking.start_ms)}"
    return Letter(mail.key, mail.kind, contact.email, subject, "\n\n".join(paragraphs))


def _about_reservation(reservation: Reservation, point: Point, wording: _Wording) -> list[str]:
    release_ms = point.no_show_ms(reservation)
    lines = [
        wording.say("window", point.spec.name, wording.time(reservation.start_ms), wording.time(reservation.end_ms)),
        wording.say("release", wording.time(release_ms)),
    ]
    if reservation.entry_id is not None:
        lines.append(wording.say("free"))
    elif reservation.tariff_id is not None and point.could_be_used(reservation):
        usage = reservation_usage(reservation.start_ms, release_ms, is_expired=True)
        fee = price_usage(point.tariffs.tariff(reservation.tariff_id), usage, reservation.time_zone or "UTC")
        if fee.incl_minor:
            lines.append(wording.say("no_show_fee", wording.money(fee.incl_minor, reservation.currency)))
    return lines


def _about_session(session: Session, point: Point, wording: _Wording) -> list[str]:
    lines = [wording.say("idle", point.spec.name, wording.time(full_since_ms(session) or 0))]
    if session.tariff_id is not None and session.idle_fee_from_ms is not None:
        prices = summary(point.tariffs.tariff(session.tariff_id))["lines"][wording.language]
        lines.append(wording.say("idle_fee", wording.time(session.idle_fee_from_ms), prices))
    return lines
