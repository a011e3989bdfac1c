"""The class ``CoreNode``: the core with its life cycle, which starts and stops the features, if there are any."""

import asyncio
from collections.abc import Sequence

from nodes.core.core import Core
from nodes.features.feature import Feature


class CoreNode(Core):
    """A node that reserves, forwards, charges and gossips. ``nodes.node.Node`` describes the arguments and the life cycle."""

    features: Sequence[Feature] = ()
    """The features, in the order in which they start. A feature depends only on earlier features."""

    async def check_for_rollback(self) -> None:
        """Ask the peers whether the store is an outdated copy. Call this before anything else is awaited.

        The points wait meanwhile, and for good if the node is forked. Otherwise their overdue events, such as no-shows,
        would lengthen the journal of an old backup to the position that the peers know.
        """
        self.actor.journal.pause()
        await self.rollback_detector.check()
        if self.forked is None:
            self.actor.journal.resume()

    async def start(self) -> None:
        """Start the features, connect to the broker and begin to publish. Does nothing when the node is forked."""
        if self.forked is not None:
            return
        for feature in self.features:
            await feature.on_start()
        await self._start_gossip()

    def start_probing(self) -> None:
        """Begin to probe the other nodes. Call it when this node is listening: they probe back."""
        self.membership.prober.start()

    async def stop(self) -> None:
        """Stop in order: the features, requests, the journal, event streams, probes, the broker, connections, the
        store.

        A waiting standby takes over as soon as the journal is flushed. In that case the node sends no farewell.
        """
        self._halt()
        lease = self.lease
        if lease is not None and (lease.lock.has_standby or not lease.is_valid):
            # unsupervised: this function awaits the result
            finishing = asyncio.create_task(self._finish_work())
            await asyncio.wait([finishing], timeout=self.config.limits.handover_s)
            await lease.release()  # as safe as a kill, whatever is still in flight
            self._hang_up()  # only now: closing a thousand connections takes a quarter of a second
            await finishing
        else:
            self._hang_up()
            await self._finish_work()
        says_farewell = lease is None or lease.is_valid
        self.event_stream.close()
        for feature in reversed(self.features):
            await feature.on_drained()
        await self._leave_cluster(says_farewell=says_farewell)
        if lease is not None:
            await lease.release()
        await self.supervisor.stop()

    async def _finish_work(self) -> None:
        for feature in reversed(self.features):
            await feature.on_stop()
        await self._drain()

    def _halt(self) -> None:
        for feature in reversed(self.features):
            feature.on_halt()

    def _hang_up(self) -> None:
        for feature in reversed(self.features):
            feature.on_hang_up()
