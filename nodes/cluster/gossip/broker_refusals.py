"""Tracks a broker's refusals, and logs each refusal once."""

import logging
import re
from collections.abc import Sequence

from nodes.domain.cluster import Refused
from nodes.ports import BrokerRefusal, Message
from nodes.util.hooks import Observers

_ECHO_S = 10.0
"""Time for an own message to come back: twice the time allowed for the broker's acknowledgement."""
_HANG_UPS_MIN = 3
"""Number of connections in a row that must end early to count as a refusal. A broker's restart ends one or two."""
_KINDS_OF_MESSAGES = {Refused.TOPICS: "topics with a dot", Refused.SIZE: "large messages"}
_ADVICE = {
    Refused.LOGIN: "check the user and password in the broker's URL and in --broker-password-file",
    Refused.SUBSCRIPTION: "allow this node's user to read these topics",
    Refused.MESSAGES: "allow this node's user to read and write this topic",
    Refused.TOPICS: "every point's topic has a dot, so use a broker that allows dots, or a later version of this one",
    Refused.SIZE: "raise the broker's limit for packets to 128 kB (in Mosquitto, max_packet_size and message_size_limit)",
    Refused.CONNECTION: "look for the reason in the broker's log: a missing right, a limit, no retained messages, or two clients with one id",
}
"""Advice to the operator for each kind of refusal."""

_log = logging.getLogger(__name__)


def explain(refusal: BrokerRefusal) -> str:
    """Describe a broker's refusal and the remedy, as the rest of a sentence that begins with the broker."""
    what = _KINDS_OF_MESSAGES.get(refusal.what, f"the {refusal.what}")
    return f"refuses {what} ({refusal.detail}): {_ADVICE[refusal.what]}"


class RefusalTracker:
    """Infers a broker's refusals from the events on a client's connections.

    MQTT 3.1.1 has no way to refuse a message, and Mosquitto grants subscriptions forbidden by the access list. So the
    first message that the client publishes to a subscribed topic has to come back.

    That message is the *probe*, and its return the *echo*. A *misfit* is a refusal found by the separate check of the
    broker. ``_logged`` is the problem that was logged last: a refusal, or the text of a failed connection.
    """

    def __init__(self, broker: str) -> None:
        self.broker = broker
        """The name of the broker in the log; in a cluster, the name of the member in use."""
        self.on_change: Observers[[]] = Observers()
        """Called whenever ``refusal`` may have changed."""
        self._refusal: BrokerRefusal | None = None
        """The refusal seen on the present connection."""
        self._refused_by = broker
        self._misfit: BrokerRefusal | None = None
        """The refusal found by the last check of the broker."""
        self._hang_ups = 0
        """Number of consecutive connections that have ended early."""
        self._hanging_up: BrokerRefusal | None = None
        self._subscribed = re.compile("")
        self._logged: BrokerRefusal | str | None = None
        """The last logged problem; None if there is no problem."""
        self._awaits_echo = False
        self._has_retained_backlog = False
        """Whether retained messages have arrived since the last check: the echo is queued behind such messages."""
        self._probe: Message | None = None
        """The message whose echo is awaited."""
        self._probed_s = 0.0
        """When the wait for the echo began."""

    @property
    def refusal(self) -> BrokerRefusal | None:
        """The broker's present refusal, if any. The result of a check names a cause, and so takes precedence."""
        return self._misfit or self._refusal or self._hanging_up

    @property
    def has_misfit(self) -> bool:
        """Whether the last check has found a kind of message that the broker doesn't deliver."""
        return self._misfit is not None

    def on_checked(self, misfit: BrokerRefusal | None) -> None:
        """Record the result of a check: the kind of message that the broker doesn't deliver, if any."""
        if misfit is not None and misfit != self._misfit:
            self._log_refusal(misfit)
        self._misfit = misfit
        self.on_change()

    def on_ended_early(self, unconfirmed: Message | None) -> None:
        """Count a connection that ended soon after the login.

        ``unconfirmed`` is the first message of a failed publication.
        """
        self._hang_ups += 1
        if self._hang_ups == _HANG_UPS_MIN:
            moment = "soon after each login" if unconfirmed is None else f"while the node sends {unconfirmed.topic}"
            self._hanging_up = BrokerRefusal(Refused.CONNECTION, f"the broker closes it {moment}")
            self._log_refusal(self._hanging_up)
            self.on_change()

    def on_stable(self) -> None:
        """Note that the connection has lasted long enough to count as working."""
        if self._hanging_up is not None:
            _log.warning("broker %s: the connection works now", self.broker)
        self._hang_ups = 0
        self._hanging_up = None
        self.on_change()

    def on_started(self, subscriptions: Sequence[str]) -> None:
        """Record the topic filters to which the client will subscribe."""
        patterns = (
            re.escape(subscription).replace(r"\+", "[^/]*").replace(r"\#", ".*") for subscription in subscriptions
        )
        self._subscribed = re.compile("|".join(patterns))

    def on_login_refused(self, reason: str) -> None:
        """Record that the broker has refused the login."""
        self._refuse(Refused.LOGIN, reason)

    def on_failed(self, reason: str, *, is_serious: bool) -> None:
        """Log a failed connection other than a refused login, and forget a refusal by the broker that is now away.

        The first serious failure is a warning. A broker that is still starting is no such failure.
        """
        if self.broker == self._refused_by:  # a refusal by another broker of the cluster still holds
            self._refusal = None
            self.on_change()
        has_warned = isinstance(self._logged, str)
        if is_serious and not has_warned:
            self._logged = reason
            _log.warning("broker %s: no connection, trying again: %s", self.broker, reason)
        else:
            _log.info("broker %s: %s", self.broker, reason)

    def on_subscribed(self, refused: Sequence[str]) -> None:
        """Record the broker's response to a subscription, with the ``refused`` topic filters."""
        self._awaits_echo = not refused
        self._probe = None
        if refused:
            self._refuse(Refused.SUBSCRIPTION, ", ".join(refused))
            return
        # A broker that drops messages grants subscriptions all the same, so only an echo clears that refusal.
        has_dropped_messages = isinstance(self._logged, BrokerRefusal) and self._logged.what is Refused.MESSAGES
        if not has_dropped_messages:
            self._clear()

    def on_publishing(self, messages: Sequence[Message], now_s: float) -> None:
        """Choose, from messages about to be published, the message whose echo is awaited."""
        for message in messages if self._awaits_echo else ():
            if self._probe is None:
                self._probe = message if self._subscribed.fullmatch(message.topic) else None
                self._probed_s = now_s
            elif message.topic == self._probe.topic:
                self._probe = message  # the probe may be sent again, and must not overwrite this newer state

    @property
    def refuses_subscription(self) -> bool:
        """Whether the broker has refused a topic filter on the present connection."""
        return self._refusal is not None and self._refusal.what is Refused.SUBSCRIPTION

    def on_message(self, message: Message) -> None:
        """Check whether an arriving message is the awaited echo."""
        self._has_retained_backlog |= message.retain
        if self._probe is not None and message.topic == self._probe.topic and not message.retain:
            self._awaits_echo = False
            self._probe = None
            self._clear()

    def check_echo(self, now_s: float) -> Message | None:
        """Return the message to publish again if the echo is overdue; else None."""
        # While retained messages arrive, the echo may still be queued behind them.
        may_be_queued = self._has_retained_backlog
        self._has_retained_backlog = False
        if self._probe is None or may_be_queued or now_s - self._probed_s < _ECHO_S:
            return None
        self._refuse(Refused.MESSAGES, f"{self._probe.topic} was published, and did not come back")
        return self._probe

    def _refuse(self, what: Refused, detail: str) -> None:
        """Record a refusal on the present connection, and log the refusal unless it was the last problem logged."""
        self._refusal = BrokerRefusal(what, detail)
        self._refused_by = self.broker
        self.on_change()
        if self._refusal != self._logged:
            self._logged = self._refusal
            self._log_refusal(self._refusal)

    def _log_refusal(self, refusal: BrokerRefusal) -> None:
        _log.error("broker %s %s", self.broker, explain(refusal))

    def _clear(self) -> None:
        """Forget the present connection's refusal, and log the recovery if a problem was logged."""
        if self._logged is not None:
            _log.warning("broker %s: the connection works now", self.broker)
        self._refusal = None
        self._logged = None
        self.on_change()
