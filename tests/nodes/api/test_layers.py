"""The list of ASGI layers in the source is true."""

import re

from nodes.api import middleware
from nodes.runtime.application import create_app
from tests.nodes.running import running_node


async def test_the_list_has_the_applications_layers_in_their_order(tmp_path):
    listed = re.findall(r"^\d+\. ``(\w+)``", middleware.__doc__, re.MULTILINE)
    async with running_node(tmp_path) as client:
        added = [layer.cls.__name__ for layer in create_app(client.node).user_middleware]
    assert listed[listed.index("UnexpectedErrors") + 1 :] == list(dict.fromkeys(added))
