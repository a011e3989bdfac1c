"""The commands that need no laboratory, for ``python -m nodes``; and ``recarga broker``."""

from typing import Annotated

import typer

from nodes.auth import commands as auth_commands
from nodes.command_line import Json, errors, say
from nodes.runtime.commands import node
from nodes.server_options import Orphan, run_server, set_up_logging, survive_hangups
from nodes.store import commands as store_commands
from nodes.web.commands import web

app = typer.Typer(no_args_is_help=True, add_completion=False, pretty_exceptions_enable=False)
app.add_typer(auth_commands.keys, name="keys")
app.command()(auth_commands.token)
app.command()(store_commands.backup)
app.command()(store_commands.restore)
app.command()(store_commands.check)
app.command()(node)
app.command()(web)


@app.command()
def broker(
    host: Annotated[str, typer.Option(help="Loopback address to listen on.")] = "127.0.0.1",
    port: Annotated[
        int, typer.Option(envvar="RECARGA_BROKER_PORT", min=1, max=65_535, help="Port to listen on.")
    ] = 1883,
    json: Json = False,
    stop_with_parent: Orphan = False,
) -> None:
    """Run the embedded MQTT broker (amqtt) until Ctrl-C or SIGTERM. For one machine; use Mosquitto in deployments."""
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
