"""Commands that a person types while a station runs."""

import asyncio
from collections.abc import Callable, Iterator

from sim.city.charger.station import Station

_HELP = """plug 1           plug in a vehicle at connector 1
card 1 TAG       present a card, to begin or to end
unplug 1         unplug the vehicle
fault 1          give connector 1 a fault; repair 1 ends it
offline 60       lose the network for 60 s (without a number: until 'online')
stop             press the emergency stop; release ends it
power off        lose power; power on starts the station
restart          restart; restart blank: without its memory
status           show the connectors and what waits to be sent
quit             end"""


class Console:
    """Executes typed commands."""

    def __init__(self, station: Station, quit_program: Callable[[], None]) -> None:
        self._station = station
        self._regaining: asyncio.TimerHandle | None = None
        """Timer that ends the time offline, even if the station restarts meanwhile."""
        self._events: dict[str, Callable[[], object]] = {
            "": lambda: None,
            "quit": quit_program,
            "offline": self._lose_network,
            "online": station.regain_network,
            "stop": station.press_emergency_stop,
            "release": station.release_emergency_stop,
            "power off": station.lose_power,
            "power on": station.regain_power,
            "restart": station.restart,
            "restart blank": lambda: station.restart(keeps_memory=False),
        }

    def execute(self, line: str) -> str | None:
        """Execute a command, and return the text to print, if any."""
        words = line.split()
        if (event := self._events.get(" ".join(words))) is not None:
            event()
            return None
        match words:
            case ["help"]:
                return _HELP
            case ["status"]:
                return "\n".join(self._status())
            case ["offline", seconds] if seconds.isdecimal():
                self._lose_network()
                loop = asyncio.get_running_loop()
                self._regaining = loop.call_later(int(seconds), self._station.regain_network)
                return None
            case [verb, number, *rest] if (verb, len(rest)) in _AT_A_CONNECTOR:
                if not number.isdecimal() or int(number) not in self._station.connectors:
                    return f"there is no connector {number}; expected 1 to {len(self._station.connectors)}"
                return self._at_connector(verb, int(number), rest)
        return f"unknown command: {line.strip()[:60]}; try: help"

    def _lose_network(self) -> None:
        if self._regaining is not None:
            self._regaining.cancel()
        self._station.lose_network()

    def _at_connector(self, verb: str, number: int, rest: list[str]) -> str | None:
        station = self._station
        connector = self._station.connectors[number]
        match verb:
            case "plug" if connector.vehicle is not None:
                return f"connector {number} has a vehicle"
            case "plug":
                station.plug_in(number)
            case "unplug" if connector.vehicle is None:
                return f"connector {number} has no vehicle"
            case "unplug":
                station.unplug(number)
            case "card":
                station.present_card(number, rest[0])
            case "fault":
                station.fail(number)
            case "repair":
                station.repair(number)
        return None

    def _status(self) -> Iterator[str]:
        station = self._station
        for number, connector in station.connectors.items():
            reading = connector.read(station.clock.now_ms())
            text = f"connector {number}: {station.status(number)}, {reading.register_wh} Wh, {reading.power_w} W"
            yield text if connector.transaction is None else f"{text}, card {connector.transaction.charge.card}"
        state = "online" if station.uplink.is_online else "offline"
        yield f"{state}, {len(station.memory.messages)} messages about transactions wait"


_AT_A_CONNECTOR = {("plug", 0), ("unplug", 0), ("card", 1), ("fault", 0), ("repair", 0)}
"""Commands about a connector, each with the number of words that follow the connector's number."""
