"""Draws small SimPy programs, which log each of their steps with its time."""

from random import Random

import simpy

_DEPTH_MAX = 3
_STEPS = ("wait", "either", "both", "fork", "join", "interrupt", "fail", "use", "preempt", "put", "get")


class Program:
    """The program of a seed. ``wait`` makes a timeout, as ``env.timeout`` and ``car.wait`` do."""

    def __init__(self, seed, env, wait):
        self.log = []
        self._seed = seed
        self._env = env
        self._timeouts = env.timeout, wait
        self._began_s = env.now
        self._processes = []
        self._resource = simpy.Resource(env)
        self._preemptive = simpy.PreemptiveResource(env)
        self._store = simpy.Store(env, capacity=2)

    def run(self, name="p"):
        """A process. Only a process that its parent has joined ends with an exception."""
        rng = Random(f"{self._seed} {name}")
        self._processes.append(self._env.active_process)
        for number in range(rng.randint(2, 6)):
            step = rng.choice(_STEPS)
            if len(name) > _DEPTH_MAX and step in ("fork", "join"):
                step = "wait"
            try:
                result = yield from getattr(self, f"_{step}")(rng, f"{name}{number}")
            except simpy.Interrupt as interrupt:
                result = "interrupted", type(interrupt.cause).__name__
            except ValueError as error:
                result = "failed", error.args
            self.log.append((self._env.now - self._began_s, name, step, result))
        return name

    def _timeout(self, rng):
        return rng.choice(self._timeouts)(rng.choice((0, 0.5, 1, 1, 2, 5)))

    def _wait(self, rng, _name):
        return (yield self._timeout(rng))

    def _either(self, rng, _name):
        events = self._timeout(rng), self._timeout(rng)
        happened = yield events[0] | events[1]
        return [event in happened for event in events]

    def _both(self, rng, _name):
        return len((yield self._timeout(rng) & (self._timeout(rng) | self._timeout(rng))).events)

    def _fork(self, rng, name):
        child = self._env.process(self.run(name))
        return child in (yield child | self._timeout(rng))

    def _join(self, _rng, name):
        return (yield self._env.process(self.run(name)))

    def _interrupt(self, rng, name):
        yield self._timeout(rng)
        others = [each for each in self._processes if each.is_alive and each is not self._env.active_process]
        if others:
            rng.choice(others).interrupt(name)
        return len(others)

    def _fail(self, rng, name):
        def failing(timeout):
            yield timeout
            raise ValueError(name)

        child = self._env.process(failing(self._timeout(rng)))
        try:
            yield child
        except simpy.Interrupt:
            child.defused = True
            raise

    def _use(self, rng, _name):
        with self._resource.request() as request:
            has_turn = request in (yield request | self._timeout(rng))
            yield self._timeout(rng)
        return has_turn

    def _preempt(self, rng, _name):
        with self._preemptive.request(priority=rng.randrange(4)) as request:
            yield request
            yield self._timeout(rng)

    def _put(self, _rng, name):
        yield self._store.put(name)  # may wait for ever

    def _get(self, rng, _name):
        with self._store.get() as request:
            return (yield request | self._timeout(rng)).todict().get(request)
