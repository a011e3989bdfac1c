"""The SimPy processes of a user's behaviour, which are counted, stopped and blamed with their vehicle."""

import weakref

from simpy import Environment
from simpy.events import Event, Interruption, Process, ProcessGenerator

from sim.own_code.mistakes import blamed, close_quietly, guarded, mistake

_STEPS_PER_INSTANT_MAX = 100_000


class RunClosed(BaseException):
    """Raised in a behaviour's processes when the run closes, so that their ``finally`` blocks run."""


class ProcessGroup:
    """The process of one vehicle's behaviour, and all processes that it starts."""

    def __init__(self, environment: Environment, address: str) -> None:
        self.environment = environment
        self.address = address
        self.members: list[OwnProcess] = []
        self.ended = environment.event()
        """Triggers when the last member has ended."""
        self.is_stopped = False
        self._instant_s = environment.now
        self._steps = 0

    def count_step(self, generator: ProcessGenerator) -> None:
        """Raise ``OwnCodeError`` if the processes keep time from passing."""
        self._steps = self._steps + 1 if self.environment.now == self._instant_s else 0
        self._instant_s = self.environment.now
        if self._steps > _STEPS_PER_INSTANT_MAX:
            problem = f"has made {_STEPS_PER_INSTANT_MAX:,} steps while no time passed, probably without end"
            raise mistake(self.address, problem, generator)

    def stop(self) -> None:
        """Raise ``RunClosed`` in each process."""
        self.is_stopped = True
        for process in self.members:
            if process.is_alive:
                _Stop(process)


class OwnProcess(Process):
    """A process with a user's generator. SimPy runs the generator, and a mistake ends the run with the user's line."""

    def __init__(self, group: ProcessGroup, generator: ProcessGenerator) -> None:
        super().__init__(group.environment, generator)
        self.group = group
        self.close = weakref.finalize(self, close_quietly, generator)
        """Closes the generator. After a run that was cut short, Python's exit does so."""
        group.members.append(self)
        # Only after all other callbacks is it known whether a waiting process handles this one's error.
        callbacks = self.callbacks
        callbacks.append(lambda _: callbacks.append(self._leave_group))

    def _resume(self, event: Event) -> None:
        self.group.count_step(self._generator)
        with blamed(self.group.address), guarded(self._generator):
            try:
                super()._resume(event)
            except RuntimeError:  # SimPy's own error; the generator's errors become the process's value
                problem = "can only yield an event, such as car.wait(60) or car.env.process(generator)"
                raise mistake(self.group.address, problem, self._generator) from None
        if self.group.is_stopped:
            self._ok = True

    def _leave_group(self, _event: Event) -> None:
        group = self.group
        if not self.ok and not self.defused:
            raise mistake(group.address, self._value)
        self.close.detach()
        group.members.remove(self)
        if not group.members:
            group.ended.succeed()


class _Stop(Interruption):
    def __init__(self, process: Process) -> None:
        super().__init__(process, None)
        self._value = RunClosed()


def start_process(environment: Environment, generator: ProcessGenerator) -> Process:
    """``Environment.process`` for a run with behaviours: a process that a behaviour starts joins that behaviour's group."""
    parent = environment.active_process
    return OwnProcess(parent.group, generator) if isinstance(parent, OwnProcess) else Process(environment, generator)
