"""Operators' tokens, and the notices that a node signs with their grants."""

from nodes.auth.grants import Authority, Secret, operator_token
from nodes.auth.key_file import signing_key
from nodes.auth.tokens import Grant, sign, unverified_claims
from nodes.features.drivers.notices import _Statement
from nodes.requests.principal import Role

HOUR_MS = 3_600_000


def now_ms(net):
    return net.nodes["server1"].clock.now_ms()


def node_key(net, node_id="server2"):
    return signing_key(net.access.keys_of(node_id), (Role.NODE, node_id))


def authority_of(token):
    claims = unverified_claims(token)
    return Authority(claims["grants"], Secret(claims["secret"]), claims.get("seal"))


def token_from(net, issued_ms, *nodes):
    """Return an operator's token that is valid for an hour."""
    to = Grant("recarga", Role.OPERATOR, "iara", frozenset(nodes) or None)
    return operator_token(signing_key(net.keys, (Role.OPERATOR, "iara")), to, issued_ms, 3_600)


async def is_taken(net, authority, subject, at_ms, *, blocked=True, countersigner=None, sender="server2", at="server1"):
    text = authority.sign(_Statement(subject=subject, is_blocked=blocked, at_ms=at_ms), countersigner)
    node = net.caller(sign(node_key(net, sender), Grant("recarga", Role.NODE, sender), now_ms(net), 600), at)
    return (await node.send("POST", "/v1/driver-notices", {"items": [text]})).body["refused"] == []
