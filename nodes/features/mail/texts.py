"""The subjects and bodies of mails, in English and Brazilian Portuguese."""

from collections.abc import Callable
from datetime import UTC, datetime
from zoneinfo import ZoneInfo

from nodes.domain.billing.usage import full_since_ms
from nodes.domain.drivers import Invitation
from nodes.domain.mail import Contact, Mail, MailKind
from nodes.domain.point import Point
from nodes.domain.reservation import Reservation
from nodes.domain.session import Session
from nodes.domain.sites.site import Site
from nodes.domain.tariffs.pricing import money_text, price_usage, reservation_usage, summary
from nodes.domain.tariffs.rules import zone_of
from nodes.domain.waiting.entry import WaitingEntry
from nodes.ports import Letter

_SUBJECTS = {
    "booked": ("{} is reserved for you", "{} está reservado para você"),
    "booked-by-operator": ("The operator has reserved {} for you", "O operador reservou {} para você"),
    "no-show": ("Your reservation at {} is about to lapse", "Sua reserva em {} está prestes a expirar"),
    "full": ("Your car has stopped charging at {}", "Seu carro parou de carregar em {}"),
    "idle-fee": ("An idle fee begins soon at {}", "A taxa de ociosidade começa em breve em {}"),
    "cancelled": ("The operator has cancelled your booking at {}", "O operador cancelou seu agendamento em {}"),
    "moved": ("Your reservation has moved to {}", "Sua reserva mudou para {}"),
    "moved-by-operator": ("The operator has moved your booking at {}", "O operador transferiu seu agendamento em {}"),
    "lost": ("You have lost your booking at {}", "Você perdeu seu agendamento em {}"),
    "first-in-line": ("Your point at {} is not available", "Seu ponto em {} não está disponível"),
    "point-down": ("{} is out of service", "{} está fora de serviço"),
    "expired": ("No point has become free at {}", "Nenhum ponto ficou livre em {}"),
    "overstay": ("Please move your car from {}", "Por favor, retire seu carro de {}"),
    "blocked": ("Another car is still at {}", "Outro carro ainda está em {}"),
    "changed": ("The operator has changed your reservation at {}", "O operador alterou sua reserva em {}"),
    "interrupted": ("Your charge at {} has ended early", "Sua recarga em {} terminou antes da hora"),
    "over-limit": ("Your reservation at {} is cancelled", "Sua reserva em {} foi cancelada"),
}
"""Subject lines in English and Portuguese, by ``Mail.topic``."""
_OPENINGS = {
    "booked": ("Your wait is over: a point has become free.", "Sua espera acabou: um ponto ficou livre."),
    "booked-by-operator": (
        "The operator has made a reservation in your name. If you don't need it, please cancel it.",
        "O operador fez uma reserva em seu nome. Se você não precisar dela, por favor, cancele.",
    ),
    "cancelled": (
        "The operator has cancelled the following. That costs you nothing.",
        "O operador cancelou o que está listado abaixo. Não há cobrança.",
    ),
    "moved": (
        "You have another point in place of the one that you had reserved. Please check the time too, which may have changed.",
        "Você recebeu outro ponto no lugar do que tinha reservado. Confira também o horário, que pode ter mudado.",
    ),
    "moved-by-operator": (
        "You have another point or time in place of the following, at no fee. The link below shows your new booking.",
        "Você recebeu outro ponto ou horário no lugar do que está abaixo, sem taxa. O link abaixo mostra seu novo agendamento.",
    ),
    "lost": (
        "The following is cancelled, because the point was not available. That costs you nothing.",
        "O que está listado abaixo foi cancelado porque o ponto não estava disponível. Não há cobrança.",
    ),
    "first-in-line": (
        "You have lost your point, and no other is free. You are first in line, and get a mail when you have a point.",
        "Você perdeu seu ponto e não há outro livre. Você tem prioridade na fila e receberá um e-mail quando tiver um ponto.",
    ),
    "point-down": (
        "The point that you have reserved doesn't work at present. Your reservation stays, but you may prefer another point.",
        "O ponto que você reservou não está funcionando no momento. Sua reserva continua, mas você pode escolher outro ponto.",
    ),
    "expired": (
        "Your wait has ended, because no point became free in time.",
        "Sua espera terminou porque nenhum ponto ficou livre a tempo.",
    ),
    "overstay": (
        "Your charge has ended, and another driver needs the point. Please unplug your car and free the bay.",
        "Sua recarga terminou e outro motorista precisa do ponto. Por favor, desconecte o carro e libere a vaga.",
    ),
    "blocked": (
        "The previous driver's car is still plugged in. If you can't charge, your reservation lapses free of charge.",
        "O carro do motorista anterior ainda está conectado. Se você não conseguir carregar, a reserva expira sem cobrança.",
    ),
    "changed": ("Your reservation now has this time:", "Sua reserva agora tem este horário:"),
    "interrupted": (
        "The charger or the operator has ended your charge, and the reservation with it. Please check your car's battery.",
        "O carregador ou o operador encerrou sua recarga e, com ela, a reserva. Confira a bateria do seu carro.",
    ),
    "over-limit": (
        "The point works again, but your other reservations have reached the site's limit. So the following is cancelled, free of charge.",
        "O ponto voltou a funcionar, mas suas outras reservas já atingiram o limite do local. Por isso, o que está abaixo foi cancelado, sem cobrança.",
    ),
}
"""The first paragraph of a mail, by ``Mail.topic``. Topics that aren't listed need none."""
_HOLDS_POINT = (MailKind.BOOKED, MailKind.MOVED, MailKind.NO_SHOW)
"""The kinds of mail that tell a driver when to start charging."""
_TEXTS = {
    "time": ("%Y-%m-%d %H:%M", "%d/%m/%Y %H:%M"),
    "weekdays": ("Mon Tue Wed Thu Fri Sat Sun", "seg. ter. qua. qui. sex. sáb. dom."),
    "greeting": ("Hello {},", "Olá, {},"),
    "more": (" and {} more", " e mais {}"),
    "booking": ("{}: from {} to {}", "{}: de {} até {}"),
    "next_free": ("{}: the next free point, asked for on {}", "{}: o próximo ponto livre, pedido em {}"),
    "link": ("Your bookings: {}", "Seus agendamentos: {}"),
    "invitation_subject": ("Your invitation to reserve charging points", "Seu convite para reservar pontos de recarga"),
    "invitation": (
        "Open this link on the device with which you want to reserve. It works once, until {}. Don't pass it on.",
        "Abra este link no aparelho que você vai usar para reservar. Ele funciona uma única vez, até {}. Não o repasse.",
    ),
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
    """Formats texts, times and amounts for a given language and time zone."""

    def __init__(self, language: str, zone: str | None) -> None:
        self.language = language
        self.zone = zone or "UTC"
        self.is_portuguese = language == "pt"
        self._zone_info = UTC if zone is None else ZoneInfo(zone)

    def say(self, key: str, *values: str) -> str:
        return _TEXTS[key][self.is_portuguese].format(*values)

    def time(self, at_ms: int) -> str:
        moment = datetime.fromtimestamp(at_ms / 1000, self._zone_info)
        weekday = self.say("weekdays").split()[moment.weekday()]
        return f"{weekday} {moment.strftime(self.say('time'))}"

    def money(self, amount_minor: int, currency: str) -> str:
        amount = money_text(amount_minor, currency)
        return f"{currency} {amount.replace('.', ',') if self.is_portuguese else amount}"


def compose(
    mails: list[Mail], contact: Contact, place_of: Callable[[Mail], Point | Site | None], page_url: str
) -> Letter:
    """Return one letter for mails that have the same driver and topic. ``page_url`` is the web client's address."""
    mails = sorted(mails, key=_start_ms)
    first = mails[0]
    place = place_of(first)
    wording = _Wording(contact.language, _zone(place))

    subject = _SUBJECTS[first.topic][wording.is_portuguese].format(_place_name(first, place))
    if first.kind is not MailKind.NO_SHOW and _start_ms(first):
        subject += f": {wording.time(_start_ms(first))}"
    if len(mails) > 1:
        subject += wording.say("more", str(len(mails) - 1))

    paragraphs = [wording.say("greeting", contact.id)]
    if first.topic in _OPENINGS:
        paragraphs.append(_OPENINGS[first.topic][wording.is_portuguese])
    paragraphs.append("\n".join(line for mail in mails for line in _about(mail, place_of(mail), wording)))
    if first.kind in _HOLDS_POINT and isinstance(first.booking, Reservation) and first.booking.entry_id is not None:
        paragraphs.append(wording.say("free"))
    paragraphs += [wording.say("link", f"{page_url}#/mine"), wording.say("zone", wording.zone)]
    key = " ".join(mail.key for mail in mails)
    return Letter(key, first.kind, contact.email, subject, "\n\n".join(filter(None, paragraphs)))


def compose_invitation(invitation: Invitation, url: str, contact: Contact) -> Letter:
    """Return the letter with an invitation's link."""
    wording = _Wording(contact.language, None)
    explanation = wording.say("invitation", f"{wording.time(invitation.use_by_ms)} UTC")
    text = "\n\n".join((wording.say("greeting", contact.id), explanation, url))
    return Letter(f"{invitation.id}/invitation", "invitation", contact.email, wording.say("invitation_subject"), text)


def _start_ms(mail: Mail) -> int:
    """Return the start of the booked time, or 0 for a session and for a wait for the next free point."""
    return 0 if isinstance(mail.booking, Session) else mail.booking.start_ms or 0


def _zone(place: Point | Site | None) -> str | None:
    if isinstance(place, Point):
        return zone_of(place.spec, place.context.site_of(place.id))
    return None if place is None else place.time_zone


def _place_name(mail: Mail, place: Point | Site | None) -> str:
    if place is None:  # of a deleted site, only the id is left
        assert isinstance(mail.booking, WaitingEntry)
        return str(mail.booking.site_id)
    return place.spec.name if isinstance(place, Point) else place.name


def _about(mail: Mail, place: Point | Site | None, wording: _Wording) -> list[str]:
    """Return the lines about the booking of one mail."""
    booking = mail.booking
    if isinstance(booking, Session):
        assert isinstance(place, Point)
        return [] if mail.kind is MailKind.OVERSTAY else _about_session(booking, place, wording)
    if mail.kind in _HOLDS_POINT:
        assert isinstance(booking, Reservation)
        assert isinstance(place, Point)
        return _about_reservation(booking, place, wording)
    name = _place_name(mail, place)
    if booking.start_ms is None or booking.end_ms is None:
        return [wording.say("next_free", name, wording.time(booking.created_ms))]
    return [wording.say("booking", name, wording.time(booking.start_ms), wording.time(booking.end_ms))]


def _about_reservation(reservation: Reservation, point: Point, wording: _Wording) -> list[str]:
    release_ms = point.no_show_ms(reservation)
    lines = [
        wording.say("window", point.spec.name, wording.time(reservation.start_ms), wording.time(reservation.end_ms)),
        wording.say("release", wording.time(release_ms)),
    ]
    if reservation.entry_id is None and reservation.tariff_id is not None and point.could_be_used(reservation):
        usage = reservation_usage(reservation.start_ms, release_ms, is_expired=True)
        fee = price_usage(point.context.tariffs.tariff(reservation.tariff_id), usage, reservation.time_zone or "UTC")
        if fee.incl_minor:
            lines.append(wording.say("no_show_fee", wording.money(fee.incl_minor, reservation.currency)))
    return lines


def _about_session(session: Session, point: Point, wording: _Wording) -> list[str]:
    lines = [wording.say("idle", point.spec.name, wording.time(full_since_ms(session) or 0))]
    if session.tariff_id is not None and session.idle_fee_from_ms is not None:
        prices = summary(point.context.tariffs.tariff(session.tariff_id))["lines"][wording.language]
        lines.append(wording.say("idle_fee", wording.time(session.idle_fee_from_ms), prices))
    return lines
