"""What tests need to know about a node's publisher."""

from nodes.cluster.gossip.publisher import GossipPublisher


def is_quiet(publisher: GossipPublisher) -> bool:
    """Whether the publisher has sent all changes."""
    return not publisher._wake.is_set() and publisher._waking is None
