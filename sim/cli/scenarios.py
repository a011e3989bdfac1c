"""The command ``recarga scenarios``."""

from sim.cli.terminal import JsonOption, console, foreseen, say

_NAME_COLUMNS = 18
"""Width of the column of names, which leaves 60 of a terminal's 80 columns for the summary.

A scenario with a longer name needs a shorter summary.
"""


def scenarios(json: JsonOption = False) -> None:
    """List the scenarios that come with Recarga.

    These names work wherever a command takes a scenario file, and for `extends` in your own scenarios.
    """
    from sim.scenario.shipped import shipped_scenarios, summary_of

    with foreseen(json=json):
        shipped = {name: (summary_of(path), path) for name, path in shipped_scenarios().items()}
        if json:
            for name, (summary, path) in shipped.items():
                say(event="scenario", name=name, summary=summary, path=str(path))
            return
        for name, (summary, _) in shipped.items():
            console().print(f"{name:{_NAME_COLUMNS}}  {summary}")
        console().print("\nrecarga run NAME runs one, recarga show NAME prints it with all defaults.")
