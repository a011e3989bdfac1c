"""The outbox of webhook messages: durable, bounded, and with one sender for each receiver."""

import asyncio
import logging
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import batched

import orjson

from nodes.actors.node_actor import NodeActor
from nodes.domain.alerts import WebhookMessage
from nodes.domain.json_object import Json
from nodes.errors import NodeBusy
from nodes.features.alerts import queries
from nodes.features.stations.ocpp.times import time_text
from nodes.ports import Outcome, Receiver
from nodes.util.backoff import backoff
from nodes.util.trusted_clock import TrustedClock

_OVERTAKEN_AFTER = 5
"""Number of error responses after which a message no longer blocks later messages: the receiver may never accept it."""
_GONE = 410
"""HTTP status by which a receiver asks for no more messages, according to Standard Webhooks."""
_RETRY_AFTER_S_MAX = 3_600

_log = logging.getLogger(__name__)


@dataclass(slots=True)
class _Outbox:
    receiver: Receiver
    messages: dict[str, WebhookMessage] = field(default_factory=dict)
    """Undelivered messages by id, oldest first."""
    refusals: Counter[str] = field(default_factory=Counter)
    """Number of error responses, by message id."""
    wake: asyncio.Event = field(default_factory=asyncio.Event)


class Webhooks:
    """Delivers messages at least once, and in order unless a receiver keeps refusing a message."""

    def __init__(self, node_actor: NodeActor, clock: TrustedClock) -> None:
        self.receivers: dict[str, _Outbox] = {}
        self.dropped = 0
        self._node_id = node_actor.config.node_id
        self._limits = node_actor.config.limits
        self._journal = node_actor.journal
        self._clock = clock
        self._recovered = node_actor.recovered(queries.load).messages
        self._number = max((message.number for message in self._recovered), default=0)
        self._supervisor = node_actor.supervisor.child()
        self._is_testing = False

    def start(self, receivers: Sequence[Receiver]) -> None:
        """Begin to send, starting with the messages left by the previous process."""
        self.receivers = {receiver.key: _Outbox(receiver) for receiver in receivers}
        for message in self._recovered:
            if message.receiver in self.receivers:
                self.receivers[message.receiver].messages[message.id] = message
            else:
                self._journal.register(replace(message, is_deleted=True))
                self.dropped += 1
        self._recovered.clear()
        if self.dropped:
            _log.warning("%d webhooks are dropped: their address is no longer configured", self.dropped)
        for outbox in self.receivers.values():
            self._supervisor.restarting("webhooks", partial(self._send, outbox))

    def stop(self) -> None:
        """Stop sending. A message under way is sent again by the next process."""
        self._supervisor.halt()

    def queue(self, key: str, event: str, alerts: Sequence[Json]) -> None:
        """Add messages with these alerts for a receiver."""
        outbox = self.receivers[key]
        for batch in batched(alerts, self._limits.webhook_alerts_max):
            message = self._message(key, event, batch)
            outbox.messages[message.id] = message
            self._journal.register(message)
            outbox.wake.set()
        while len(outbox.messages) > self._limits.webhook_messages_max:
            self._drop(outbox, next(iter(outbox.messages.values())), "too many wait")

    def rewrite_faults(self, change: Callable[[str], str]) -> None:
        """Apply ``change`` to the descriptions of faults in the waiting messages."""

        def changed(message: WebhookMessage) -> WebhookMessage:
            body = message.body
            for alert in orjson.loads(body)["data"]["alerts"]:
                if (fault := alert["details"].get("fault")) and change(fault) != fault:
                    old, new = (orjson.dumps(text).decode()[1:-1] for text in (fault, change(fault)))
                    body = body.replace(f'"fault":"{old}"', f'"fault":"{new}"').replace(f"({old})", f"({new})")
            if body != message.body:
                self._journal.register(replace(message, body=body))
            return replace(message, body=body)

        self._recovered[:] = map(changed, self._recovered)
        for outbox in self.receivers.values():
            outbox.messages.update({key: changed(message) for key, message in outbox.messages.items()})

    async def test(self) -> list[Json]:
        """Send a test event to each receiver, once, and return the outcomes. Raises ``NodeBusy``."""

        async def send(outbox: _Outbox) -> Json:
            message = self._message(outbox.receiver.key, "webhook.test", [])
            status, error, _ = await outbox.receiver.post(message.id, message.body)
            if error is None:
                outbox.wake.set()
            outcome = {"status": status, "error": error, "waiting": len(outbox.messages)}
            return {"node": self._node_id, "receiver": outbox.receiver.name, **outcome}

        if self._is_testing:
            raise NodeBusy("another test event is under way")
        self._is_testing = True
        try:
            return await asyncio.gather(*map(send, self.receivers.values()))
        finally:
            self._is_testing = False

    def _message(self, key: str, event: str, alerts: Sequence[Json]) -> WebhookMessage:
        now_ms = self._clock.now_ms()
        self._number += 1
        body = {"type": event, "timestamp": time_text(now_ms), "data": {"node": self._node_id, "alerts": alerts}}
        return WebhookMessage(
            id=f"msg_{self._node_id}_{now_ms}_{self._journal.epoch}_{self._number}",
            number=self._number,
            receiver=key,
            created_ms=now_ms,
            body=orjson.dumps(body).decode(),
        )

    async def _send(self, outbox: _Outbox) -> None:
        failures = 0
        name = outbox.receiver.name
        while True:
            outbox.wake.clear()
            failed = await self._send_waiting(outbox)
            if failed is None:
                failures = 0
                await outbox.wake.wait()
                continue
            if failed.status == _GONE:
                _log.error("webhook to %s: HTTP 410; it gets no more until the node's next start", name)
                return
            pause_s = backoff(*self._limits.webhook_retry_s, failures)
            failures += 1
            _log.warning("webhook to %s has failed, and will be repeated: %s", name, failed.error)
            timer = self._clock.call_later_s(pause_s, outbox.wake.set)
            try:
                await self._clock.sleep_s(min(failed.retry_after_s, _RETRY_AFTER_S_MAX))
                await outbox.wake.wait()
            finally:
                timer.cancel()

    async def _send_waiting(self, outbox: _Outbox) -> Outcome | None:
        """Send the waiting messages in order, up to the first failure that blocks later messages.

        Returns the last failure.
        """
        failed = None
        messages = list(outbox.messages.values())
        if messages:
            await self._journal.flushed_or_locked()  # else a crash could give the same alert a second id
        for message in messages:
            if message.id not in outbox.messages:
                continue
            if self._clock.counted_ms() - message.created_ms > self._limits.webhook_keep_s * 1000:
                self._drop(outbox, message, "it is too old")
                continue
            outcome = await outbox.receiver.post(message.id, message.body)
            if outcome.error is None:
                self._remove(outbox, message)
                continue
            failed = outcome
            is_about_receiver = outcome.status in (None, _GONE, 429, 502, 503, 504) or outcome.retry_after_s > 0
            if is_about_receiver or message.id not in outbox.messages:
                break
            outbox.refusals[message.id] += 1
            if outbox.refusals[message.id] <= _OVERTAKEN_AFTER:
                break
        return failed

    def _drop(self, outbox: _Outbox, message: WebhookMessage, why: str) -> None:
        _log.error("webhook %s to %s is given up: %s", message.id, outbox.receiver.name, why)
        self.dropped += 1
        self._remove(outbox, message)

    def _remove(self, outbox: _Outbox, message: WebhookMessage) -> None:
        outbox.messages.pop(message.id, None)
        outbox.refusals.pop(message.id, None)
        self._journal.register(replace(message, is_deleted=True))
