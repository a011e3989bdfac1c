"""The commands ``recarga broker`` and ``recarga broker check``."""

from typing import Annotated

import typer

from nodes.api.server.options import (
    BrokerCert,
    BrokerKey,
    BrokerPasswordFile,
    Orphan,
    run_server,
    set_up_logging,
    survive_hangups,
)
from nodes.util.command_line import Json, checked_node_id, errors, say

broker_app = typer.Typer(
    invoke_without_command=True,
    help="Run the embedded MQTT broker (amqtt) until Ctrl-C or SIGTERM, for trials on one machine; or check another broker.",
)
_Host = Annotated[str, typer.Option(help="Loopback address to listen on.")]
_Port = Annotated[int, typer.Option(envvar="RECARGA_BROKER_PORT", min=1, max=65_535, help="Port to listen on.")]


@broker_app.callback()
def _broker_unless_subcommand(
    context: typer.Context,
    host: _Host = "127.0.0.1",
    port: _Port = 1883,
    json: Json = False,
    stop_with_parent: Orphan = False,
) -> None:
    if context.invoked_subcommand is None:
        broker(host, port, json, stop_with_parent)


def broker(host: str = "127.0.0.1", port: int = 1883, json: bool = False, stop_with_parent: bool = False) -> None:
    """Run the embedded MQTT broker until Ctrl-C or SIGTERM."""
    survive_hangups()
    from nodes.util.process import check_exposure, stop_signals

    async def serve() -> int:
        from nodes.cluster.gossip.embedded_broker import EmbeddedBroker

        check_exposure(host, "deploy Mosquitto where others are to reach it (docs/guides/join_nodes.md)")
        embedded = EmbeddedBroker(host, port)
        await embedded.start()
        try:
            with stop_signals() as stop_requested:
                say(json, f"the broker is ready: mqtt://{host}:{port}", event="ready", url=f"mqtt://{host}:{port}")
                await stop_requested.wait()
        finally:
            await embedded.stop()
        return 0

    set_up_logging("error")
    with errors(json):
        raise typer.Exit(run_server(serve(), stop_with_parent=stop_with_parent))


@broker_app.command()
def check(
    urls: Annotated[
        list[str],
        typer.Argument(
            metavar="URL...",
            envvar="RECARGA_BROKER",
            help="The broker, or each member of a cluster: mqtt://host:port, mqtts://user@host:port, ws:// or wss://.",
        ),
    ],
    node_id: Annotated[
        str, typer.Option("--id", envvar="RECARGA_ID", help="The node whose topics the broker lets this user write.")
    ] = "check",
    cluster: Annotated[str, typer.Option(envvar="RECARGA_CLUSTER", help="Name of that node's cluster.")] = "recarga",
    broker_password_file: BrokerPasswordFile = None,
    broker_cert: BrokerCert = None,
    broker_key: BrokerKey = None,
    broker_client_id: Annotated[
        str | None,
        typer.Option(
            help="MQTT client id, by default a random one. The broker disconnects a node that uses the same id."
        ),
    ] = None,
    json: Json = False,
) -> None:
    """Test whether a broker can carry the nodes' gossip. The exit code is 1 if a test fails at any member.

    The test messages go to `recarga/CLUSTER/ID/check` and `…/check.dot`, which no node reads.
    """
    import asyncio

    from nodes.cluster.gossip.broker_address import read_addresses
    from nodes.cluster.gossip.broker_survey import Outcome, survey
    from nodes.cluster.gossip.topics import check_topics

    with errors(json):
        members = read_addresses(" ".join(urls), broker_password_file, broker_cert, broker_key)
        topics = check_topics(checked_node_id(cluster, "--cluster"), checked_node_id(node_id, "--id"))
    findings = asyncio.run(survey(members, topics, broker_client_id))
    for finding in findings:
        say(json, f"{finding.broker}  {finding.outcome:<6}  {finding.message}", event="finding", **finding._asdict())
    is_fit = all(finding.outcome is not Outcome.FAILED for finding in findings)
    verdict = "No test has failed. The rights to pontos/… were not tested." if is_fit else "Mend what is marked FAILED."
    say(json, verdict, event="checked", is_fit=is_fit)
    raise typer.Exit(0 if is_fit else 1)
