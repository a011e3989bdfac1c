"""The command ``recarga access``: passwords and access control list of the Mosquitto that nodes share."""

import asyncio
import logging
from pathlib import Path
from typing import Annotated

import typer

from nodes.errors import ConfigError
from nodes.util.command_line import seconds_parser
from nodes.util.logs import set_up


def access(
    folder: Annotated[
        Path,
        typer.Argument(help="Output folder for broker/acl, broker/passwords, <node>/password and <node>/keys.json."),
    ],
    node: Annotated[
        list[str], typer.Option(help="A node and its address, as id=http://host:port; repeat it for every node.")
    ],
    points: Annotated[
        list[str] | None,
        typer.Option(
            help="A node's points file, as id=FILE. Its points are then in the access list before the node runs."
        ),
    ] = None,
    keys: Annotated[
        Path | None,
        typer.Option(
            envvar="RECARGA_AUTH_KEYS",
            help="The network's key file; created if it is missing and no node has keys yet.",
        ),
    ] = None,
    token: Annotated[
        list[str] | None, typer.Option(help="NAME=ROLE: keep a valid token with this role in <name>/token.")
    ] = None,
    cluster: Annotated[str, typer.Option(envvar="RECARGA_CLUSTER", help="The network's name.")] = "recarga",
    every_s: Annotated[
        float,
        typer.Option(metavar="SECONDS", parser=seconds_parser(0.1), help="Seconds between two queries of each node."),
    ] = 1.0,
    once: Annotated[bool, typer.Option("--once", help="Write the files and exit.")] = False,
    in_volumes: Annotated[
        bool,
        typer.Option(
            "--in-volumes",
            envvar="RECARGA_ACCESS_IN_VOLUMES",
            help="Each subfolder is a volume that only its container mounts. Let that container's user read the broker's "
            "files and the tokens. Otherwise only their owner can.",
        ),
    ] = False,
    secret: Annotated[
        list[str] | None,
        typer.Option(help="FOLDER=SECRET: in a Kubernetes pod, keep the files of a folder in this Secret."),
    ] = None,
    service_account: Annotated[
        Path, typer.Option(help="With --secret: the folder with the pod's token, ca.crt and namespace.")
    ] = Path("/var/run/secrets/kubernetes.io/serviceaccount"),
) -> None:
    """Write Mosquitto's access list, passwords and tokens, and keep them up to date with the nodes' points."""
    from nodes.runtime.broker_acl.secrets import SecretMirror
    from nodes.runtime.broker_acl.service import keep_access
    from nodes.util.documents import DocumentError
    from nodes.util.process import Hangups

    Hangups.catch()
    set_up(logging.INFO)
    try:
        mirror = SecretMirror(secret, service_account) if secret else None
        pause_s = None if once else every_s
        asyncio.run(
            keep_access(folder, node, points or (), keys, token or (), cluster, pause_s, mirror, in_volumes=in_volumes)
        )
    except (ConfigError, DocumentError, OSError) as error:
        typer.echo(f"recarga: {error}", err=True)
        raise typer.Exit(2) from error
