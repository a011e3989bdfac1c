"""Draws the attempts of one request as a sequence diagram, for ``recarga explain``.

A step has a time only if the history or the nodes' record has that time. The other steps have only their place in the order.
"""

from collections.abc import Sequence
from math import ceil

from nodes.domain.ids import owner_of
from sim.measure.contention.exchanges import Exchange, align
from sim.measure.contention.races import process_ends
from sim.measure.contention.winners import CONFLICTS
from sim.report.diagram import Diagram, Draft, Step
from sim.report.run_files import RunFiles
from sim.report.sequences import NOTICEABLE_NS, DiagramWriter
from sim.report.view_steps import commit_of, lags_of, view_step
from sim.report.wording import count, duration_ms, meaning_of, request_name

_DECIDED = ("accepted", "refused")
_DRIVER = 0
"""The lane of the request's sender, whose letter is A."""


def title_of(exchange: Exchange, wish: str) -> str:
    """Return the title of a request's story."""
    return f"Request {exchange.id}: {exchange.client} asks {wish}"


class StoryWriter(DiagramWriter):
    """Writes the stories of one run's requests."""

    def __init__(self, files: RunFiles) -> None:
        super().__init__(files, files.recording.faults.without_requests())
        self._process_ends = process_ends(files.folder.history)

    def story(self, attempts: Sequence[Exchange], others: Sequence[Exchange], winner_words: str) -> Diagram:
        """Return the diagram of a key's attempts, up to the moment at which the other nodes' views know the effect.

        ``others`` are the other requests for the point, and ``winner_words`` say why the request was refused.
        """
        first = attempts[0]
        decided = next((attempt for attempt in attempts if attempt.outcome in _DECIDED), attempts[-1])
        commit_ns = self._commit_ns(first, decided)
        lags = [] if commit_ns is None else lags_of(decided, self._files.propagation)
        nodes = [node for attempt in attempts for node in _nodes_on_way(attempt)]
        owners = [owner for owner in [owner_of(first.point)] if owner in self._nodes]
        draft, _ = self._draft([first], [*nodes, *owners, *(lag.node for lag in lags)])
        repeated = ""
        for number, attempt in enumerate(attempts):
            origin = _origin(attempts[:number], attempt, commit_ns)
            if attempt is decided and origin:
                repeated = f"Attempt {number + 1} only got the stored response of {origin}."
                if commit_ns is not None:
                    text = f"On disk: the change of {origin}, version {'-'.join(map(str, attempt.version))}"
                    draft.add(commit_ns, Step(text, [draft.lane(owners[0])], outcome="accepted", is_inferred=False))
            label = f"Attempt {number + 1}: " if len(attempts) > 1 else ""
            self._add_attempt(draft, attempt, label, origin, others, commit_ns if attempt is decided else None)
        ends_ns = [attempt.done_ns for attempt in attempts]
        for lag in lags:
            ends_ns.append(round(lag.until_s * 1e9))
            draft.add(ends_ns[-1], view_step(draft, "A", lag))
        self._add_faults(draft, first.sent_ns, max(ends_ns), self._process_ends)
        sentences = [_result(attempts, decided), repeated, winner_words]
        if first.point and self._files.propagation.holes_in(first.sent_ns / 1e9, decided.done_ns / 1e9):
            sentences.append("The record of versions has a hole at this time, so other nodes' views may be missing.")
        return draft.finish("story", title_of(first, self._wish(first)), " ".join(filter(None, sentences)))

    def _commit_ns(self, first: Exchange, decided: Exchange) -> int | None:
        """Return when the request's change was on disk; None if the nodes' record has no such time.

        A request that changes nothing, such as a second cancellation, gets the version of an earlier request's commit.
        """
        commit = commit_of(decided, self._files.propagation)
        return None if commit is None or commit.at_s * 1e9 < first.sent_ns else round(commit.at_s * 1e9)

    def _add_attempt(
        self,
        draft: Draft,
        attempt: Exchange,
        label: str,
        origin: str,
        others: Sequence[Exchange],
        commit_ns: int | None,
    ) -> None:
        """Add one attempt from its sending to its end. ``origin`` names the attempt whose stored response it got, if any."""
        nodes = _nodes_on_way(attempt)
        way = [_DRIVER, *map(draft.lane, nodes)]
        asks = f"{label}A ({attempt.client}) asks {attempt.node} {self._wish(attempt)}"
        name = request_name(attempt.invoke["f"])
        sent = draft.add(attempt.sent_ns, Step(asks, way[:2], "request", label=name, is_inferred=False))
        reached_ns = attempt.sent_ns
        for place, node in enumerate(nodes):
            if place:
                text = f"{attempt.node} forwards the request to {node}"
                draft.add(reached_ns, Step(text, way[1:], "request", label=name), has_time=False)
            if (resumed_ns := self._resumed_ns(node, reached_ns)) is not None:
                text = f"{node} is paused, so the request waits"
                draft.add(reached_ns, Step(text, [way[place + 1]], outcome="unavailable"), has_time=False)
                reached_ns = min(resumed_ns + 1, attempt.done_ns)
        if attempt.has_timing and origin:
            text = f"{nodes[-1]} knows the key, and repeats the stored response of {origin}"
            draft.add(max(reached_ns, min(commit_ns or 0, attempt.done_ns)), Step(text, way[-1:]), has_time=False)
        elif attempt.has_timing:
            self._add_decision(draft, attempt, way[-1], reached_ns, others, commit_ns)
        if "status" in attempt.completion:
            status = str(attempt.completion["status"])
            text = f"{label}A gets the response {status} {attempt.error}".rstrip()
            back = way[::-1] if attempt.decider == nodes[-1] else way[1::-1]
            step = Step(
                text, back, "response" if attempt.has_timing else "refusal", attempt.outcome, status, is_inferred=False
            )
        else:
            text = f"{label}A gets no answer. {meaning_of(attempt.error) or attempt.error}"
            step = Step(text, [_DRIVER], outcome=attempt.outcome, is_inferred=False)
        draft.bar("client", _DRIVER, 0, sent, draft.add(attempt.done_ns, step, has_time=bool(attempt.completion)))

    def _resumed_ns(self, node: str, at_ns: int) -> int | None:
        """Return the end of the pause in which a node was at a moment; None if the node wasn't paused."""
        for fault in self._faults:
            is_pause = fault.kind == "pause" and fault.node == node
            if is_pause and fault.mending is not None and fault.broken.at_s * 1e9 <= at_ns < fault.mending.at_s * 1e9:
                return ceil(fault.mending.at_s * 1e9)
        return None

    def _add_decision(
        self,
        draft: Draft,
        attempt: Exchange,
        lane: int,
        reached_ns: int,
        others: Sequence[Exchange],
        commit_ns: int | None,
    ) -> None:
        """Add an attempt's stay at the node that decides. The attempt was not there before ``reached_ns``."""
        meanwhile = [other for other in others if other.sent_ns < attempt.done_ns and attempt.sent_ns < other.done_ns]
        align([attempt, *meanwhile], self._strategy)
        ahead = sorted((other for other in meanwhile if _is_ahead(other, attempt)), key=lambda other: other.decided_ns)
        left_ns = max(reached_ns, min(attempt.done_ns, commit_ns or attempt.left_ns))
        arrived_ns = max(reached_ns, left_ns - attempt.stay_ns)
        has_mailbox = self._strategy_of(attempt) in ("mailbox", "")
        text = f"A {self._arrival(attempt)}"
        if ahead and has_mailbox:
            text += f", and waits behind {count(len(ahead), 'request')}; the last is from {ahead[-1].client}"
        arrived = draft.add(arrived_ns, Step(text, [lane]), has_time=False)
        decision = (
            f"is refused: {attempt.error}" if attempt.error in CONFLICTS else self._decision(attempt, {}, meanwhile)
        )
        has_waited = attempt.queue_ns >= NOTICEABLE_NS
        text = f"After {duration_ms(attempt.queue_ns / 1e6)}, A {decision}" if has_waited else f"A {decision}"
        decided_ns = min(left_ns, arrived_ns + attempt.queue_ns)
        decided = draft.add(decided_ns, Step(text, [lane], outcome=attempt.outcome), has_time=False)
        if has_waited:
            draft.bar("queue" if has_mailbox else "read", lane, 0, arrived, decided)
        if attempt.write_ns >= NOTICEABLE_NS:
            step = Step(f"On disk after {duration_ms(attempt.write_ns / 1e6)}", [lane], is_inferred=False)
            draft.bar("write", lane, 0, decided, draft.add(left_ns, step, has_time=left_ns == commit_ns))


def _nodes_on_way(attempt: Exchange) -> list[str]:
    """Return the node that was asked, and then the owner if the history shows that the request was forwarded."""
    owner = owner_of(attempt.point) if attempt.error == "owner-timeout" else attempt.decider
    return list(dict.fromkeys(filter(None, (attempt.node, owner))))


def _origin(earlier: Sequence[Exchange], attempt: Exchange, commit_ns: int | None) -> str:
    """Return the words for the earlier attempt whose stored response an attempt got; empty if the attempt was decided anew.

    A stored response needs no commit. The history doesn't show which of several attempts without a response was decided.
    """
    if attempt.outcome not in _DECIDED:
        return ""
    alike = {number: other for number, other in enumerate(earlier, 1) if other.asked == attempt.asked}
    if answered := [number for number, other in alike.items() if other.outcome in _DECIDED]:
        numbers = answered[:1] if alike[answered[0]].version == attempt.version else []
    else:
        numbers = [number for number, other in alike.items() if other.outcome == "unknown"]
        numbers = [number for number in numbers if commit_ns is None or alike[number].sent_ns <= commit_ns]
        was_on_disk = commit_ns is not None and commit_ns < attempt.sent_ns
        if not was_on_disk and (attempt.write_ns >= NOTICEABLE_NS or not attempt.has_timing):
            return ""
    if len(numbers) > 1:
        return f"one of the attempts {numbers[0]} to {numbers[-1]}"
    return f"attempt {numbers[0]}" if numbers else ""


def _result(attempts: Sequence[Exchange], decided: Exchange) -> str:
    """Return how a request ended. ``decided`` is the first attempt that got a decision, or else the last attempt."""
    first = attempts[0]
    took = duration_ms((decided.done_ns - first.sent_ns) / 1e6)
    number = next(number for number, attempt in enumerate(attempts, 1) if attempt is decided)
    effort = f"{took} and {number} attempts" if number > 1 else took
    subject = f"The request for {first.point}" if first.point else "The request"
    if decided.is_accepted:
        return f"{subject} was accepted after {effort}{decided.answered_id and f': {decided.answered_id}'}."
    return f"{subject} ended with {decided.error} after {effort}."


def _is_ahead(other: Exchange, waiting: Exchange) -> bool:
    """Whether another request for the same point was decided while a request waited for its turn."""
    is_decided_meanwhile = (
        waiting.arrived_ns < other.decided_ns + other.decide_ns and other.decided_ns < waiting.decided_ns
    )
    return other.has_timing and waiting.queue_ns >= NOTICEABLE_NS and is_decided_meanwhile
