"""The files for broker and nodes: access control list, passwords, keys and tokens, a folder for each reader."""

import base64
import hashlib
import json
import re
import secrets
from collections.abc import Collection, Mapping
from pathlib import Path

from nodes.cluster.gossip.topics import (
    NODE_KINDS,
    POINT_KINDS,
    check_topics,
    feed_topic,
    node_topic,
    point_topic,
    subscriptions,
    validity_topic,
)
from nodes.domain.ids import is_point_id, owner_of
from nodes.runtime.broker_acl.rabbitmq import rabbitmq_definitions
from nodes.util.files import PRIVATE, read_secret, write_whole

UPTIME_TOPIC = "$SYS/broker/uptime"
"""A topic that any client may read, for health checks."""

_WRITES_POINT = re.compile(r"^topic write pontos/([^/+#]+)/\+$", re.MULTILINE)


def acl_text(cluster: str, points: Mapping[str, Collection[str]]) -> str:
    """Return Mosquitto's access control list (mosquitto.conf(5), acl_file) for the points of each node.

    Everything else is denied. The ``pontos/…`` topics are the public feed, which contains no drivers and is readable by
    all clients.
    """
    lines = ["# all clients, also anonymous ones", f"topic read {UPTIME_TOPIC}"]
    lines += [f"topic read {point_topic('+', kind)}" for kind in POINT_KINDS]
    lines.append(f"topic read {validity_topic('+')}")
    for node_id, own in sorted(points.items()):
        lines += ["", f"user {node_id}"]
        lines += [f"topic read {topic}" for topic in subscriptions(cluster)]
        lines += [f"topic write {node_topic(cluster, node_id, kind)}" for kind in NODE_KINDS]
        lines += [f"topic read {feed_topic(cluster, '+', node_id)}", f"topic write {feed_topic(cluster, node_id, '+')}"]
        lines.append(f"topic write {validity_topic(node_id)}")
        lines += [f"topic readwrite {topic}" for topic in check_topics(cluster, node_id)]
        lines += [f"topic write pontos/{point_id}/+" for point_id in sorted(own) if is_own(node_id, point_id)]
    return "\n".join(lines) + "\n"


def is_own(node_id: str, point_id: str) -> bool:
    """Whether ``point_id`` is a valid id of a point of ``node_id``. Nothing else may get into the list."""
    return is_point_id(point_id) and owner_of(point_id) == node_id


def points_in(text: str) -> dict[str, set[str]]:
    """Return the points in a list by node id."""
    found: dict[str, set[str]] = {}
    for point_id in _WRITES_POINT.findall(text):
        if is_point_id(point_id):
            found.setdefault(owner_of(point_id), set()).add(point_id)
    return found


_ITERATIONS = 101
"""Iterations of PBKDF2: Mosquitto's default. Passwords chosen by people would need more; these are 256 random bits."""
_SALT_BYTES = 12


def new_password() -> str:
    """Return a random password that needs no escaping in a URL."""
    return secrets.token_urlsafe(32)


def password_line(user: str, password: str, salt: bytes | None = None) -> str:
    """Return a user's line of Mosquitto's password file: PBKDF2 with HMAC-SHA-512 (``$7$``)."""
    salt = secrets.token_bytes(_SALT_BYTES) if salt is None else salt
    digest = hashlib.pbkdf2_hmac("sha512", password.encode(), salt, _ITERATIONS)
    return f"{user}:$7${_ITERATIONS}${_base64(salt)}${_base64(digest)}"


def password_file(passwords: Mapping[str, str]) -> str:
    """Return Mosquitto's password file."""
    return "".join(f"{password_line(user, password)}\n" for user, password in sorted(passwords.items()))


def _base64(data: bytes) -> str:
    return base64.b64encode(data).decode()


PASSWORD = "password"  # noqa: S105 - a file name
TOKEN = "token"  # noqa: S105 - a file name
KEYS = "keys.json"
ACL = "acl"
PASSWORDS = "passwords"
RABBITMQ_DEFINITIONS = "rabbitmq.json"
ERLANG_COOKIE = "erlang_cookie"
"""The secret by which the members of a RabbitMQ cluster know each other."""
_READABLE = 0o644


class AccessFolder:
    """Writes the access files: ``<folder>/broker`` for the broker, ``<folder>/<node>/{password,keys.json}`` per node.

    Other programs get ``<folder>/<name>/token``. Each folder has a single reader, and in containers is a separate
    volume.
    """

    def __init__(self, folder: Path, cluster: str, *, in_volumes: bool = False) -> None:
        """``in_volumes``: each folder is a private volume, whose reader may be another user than this process's."""
        self._shared_mode = _READABLE if in_volumes else PRIVATE
        self._folder = folder
        self._broker = folder / "broker"
        self._cluster = cluster

    def known_points(self) -> dict[str, set[str]]:
        """Return the points in the present list, by node id."""
        try:
            return points_in((self._broker / ACL).read_text())
        except FileNotFoundError:
            return {}

    def write_passwords(self, nodes: Collection[str]) -> None:
        """Create missing passwords of nodes, and write the password files of Mosquitto and of RabbitMQ."""
        passwords = {}
        for node_id in nodes:
            path = self._folder / node_id / PASSWORD
            if not path.exists():
                write_whole(path, new_password().encode(), mode=PRIVATE)
            passwords[node_id] = read_secret(path)
        write_whole(self._broker / PASSWORDS, password_file(passwords).encode(), mode=self._shared_mode)
        definitions = json.dumps(rabbitmq_definitions(self._cluster, passwords), indent=2)
        write_whole(self._broker / RABBITMQ_DEFINITIONS, definitions.encode(), mode=self._shared_mode)
        if not (self._broker / ERLANG_COOKIE).exists():
            write_whole(self._broker / ERLANG_COOKIE, secrets.token_hex(32).encode(), mode=PRIVATE)
        (self._broker / ERLANG_COOKIE).chmod(self._shared_mode)

    def keys_of(self, node_id: str) -> Path:
        """Return the path of a node's key file."""
        return self._folder / node_id / KEYS

    def write_token(self, name: str, token: str) -> None:
        """Write a program's token."""
        write_whole(self._folder / name / TOKEN, token.encode(), mode=self._shared_mode)

    def write_acl(self, points: Mapping[str, Collection[str]]) -> None:
        """Write the access control list, which holds no secret."""
        write_whole(self._broker / ACL, acl_text(self._cluster, points).encode(), mode=_READABLE)
