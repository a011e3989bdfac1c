"""The users and rights that the keeper writes for RabbitMQ, which sees topics with dots for slashes."""

import base64
import hashlib
import json
import re

import pytest

from nodes.runtime.broker_acl.files import AccessFolder


@pytest.fixture
def definitions(tmp_path):
    AccessFolder(tmp_path, "north").write_passwords(["server1", "server10"])
    return json.loads((tmp_path / "broker" / "rabbitmq.json").read_text())


@pytest.mark.parametrize(
    ("user", "right", "topic", "is_allowed"),
    [
        ("server1", "write", "pontos.server1.quay.disponibilidade", True),
        ("server1", "write", "recarga.north.server1.server10.feed", True),
        ("server1", "write", "pontos.server10.quay.disponibilidade", False),
        ("server1", "write", "recarga.north.server10.birth", False),
        ("server1", "read", "recarga.north.*.birth", True),
        ("server1", "read", "recarga.south.*.birth", False),
        ("public.reader", "read", "pontos.*.*.disponibilidade", True),
        ("public.reader", "read", "#", False),
        ("public.reader", "write", "pontos.server1.quay.disponibilidade", False),
    ],
)
def test_a_node_writes_only_its_own_topics_and_the_public_only_reads_the_feed(
    definitions, user, right, topic, is_allowed
):
    (rights,) = (rights for rights in definitions["topic_permissions"] if rights["user"] == user)
    assert bool(re.search(rights[right], topic)) == is_allowed


def test_a_users_hash_is_that_of_the_nodes_password(definitions, tmp_path):
    (user,) = (user for user in definitions["users"] if user["name"] == "server1")
    salted_hash = base64.b64decode(user["password_hash"])
    password = (tmp_path / "server1" / "password").read_bytes()
    assert salted_hash[4:] == hashlib.sha256(salted_hash[:4] + password).digest()


@pytest.mark.usefixtures("definitions")
def test_the_cookie_outlasts_a_restart_of_the_keeper(tmp_path):
    cookie = tmp_path / "broker" / "erlang_cookie"
    before = cookie.read_text()
    AccessFolder(tmp_path, "north").write_passwords(["server1"])
    assert (len(before), cookie.read_text()) == (64, before)
