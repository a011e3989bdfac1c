"""The users and rights of a RabbitMQ broker, as a file of definitions for the broker to import."""

import base64
import hashlib
import secrets
from collections.abc import Mapping
from typing import Any

PUBLIC_USER = "public.reader"
"""The user of anonymous clients, whose password is the user name. No node id has a dot, so no node has this name."""
_QUEUES = "^mqtt-subscription-"
_QUEUES_AND_EXCHANGE = r"^(mqtt-subscription-|amq\.topic$)"
_NOTHING = "^$"
_SALT_BYTES = 4


def rabbitmq_definitions(cluster: str, passwords: Mapping[str, str]) -> dict[str, Any]:
    """Return definitions by which each node writes only its own topics, and everybody reads the public feed.

    RabbitMQ sees a topic with dots for slashes, so one pattern covers all points of a node.
    """
    users = [_user(PUBLIC_USER, PUBLIC_USER)]
    permissions = [_permissions(PUBLIC_USER, write=_QUEUES)]
    topic_permissions = [_topic_permissions(PUBLIC_USER, read=r"^pontos\.", write=_NOTHING)]
    for node_id, password in sorted(passwords.items()):
        all_gossip = rf"^(pontos|recarga\.{cluster})\."
        users.append(_user(node_id, password))
        permissions.append(_permissions(node_id, write=_QUEUES_AND_EXCHANGE))
        topic_permissions.append(_topic_permissions(node_id, read=all_gossip, write=rf"{all_gossip}{node_id}\."))
    return {
        "vhosts": [{"name": "/"}],
        "users": users,
        "permissions": permissions,
        "topic_permissions": topic_permissions,
    }


def _user(name: str, password: str) -> dict[str, Any]:
    salt = secrets.token_bytes(_SALT_BYTES)
    salted_hash = salt + hashlib.sha256(salt + password.encode()).digest()
    return {
        "name": name,
        "password_hash": base64.b64encode(salted_hash).decode(),
        "hashing_algorithm": "rabbit_password_hashing_sha256",
        "tags": [],
    }


def _permissions(user: str, *, write: str) -> dict[str, str]:
    return {"user": user, "vhost": "/", "configure": _QUEUES, "read": _QUEUES_AND_EXCHANGE, "write": write}


def _topic_permissions(user: str, *, read: str, write: str) -> dict[str, str]:
    return {"user": user, "vhost": "/", "exchange": "amq.topic", "read": read, "write": write}
