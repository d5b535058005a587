"""The simulated world: hosts whose whole environment is determined by one seed."""

import hashlib
from collections.abc import Callable
from functools import partial
from random import Random
from typing import Any, Final

from twisted.internet.defer import Deferred, execute

from cartnet.base.environment import Environment
from cartnet.verification.simulator.clock import HostClock, SimulatedClock
from cartnet.verification.simulator.disk import DiskSpeed, SimulatedDisk
from cartnet.verification.simulator.endpoints import HostNetwork, SimulatedNetwork
from cartnet.verification.simulator.network import NetworkLink

EPOCH: Final = 1_750_000_000
"""The Unix time on the simulated wall clocks when a run starts."""

COMPUTATION_SECONDS: Final = 0.03
"""The mean duration of a call in a thread, such as hashing a password."""


class World:
    """The clock, network and hosts of a simulation, all driven by ``seed``.

    Each purpose has its own random stream, so that an extra draw in one place does not
    change what happens elsewhere.

    :ivar clock: the true time. Each host also has its own clock.
    :ivar hosts: all hosts, by name.
    :ivar delivery_observers: called with the source, target and data of every delivery.
    """

    def __init__(
        self, seed: int, new_link: Callable[[], NetworkLink] = NetworkLink
    ) -> None:
        self.seed = seed
        self.clock = SimulatedClock()
        self.hosts: dict[str, Host] = {}
        self.delivery_observers: list[Callable[[str, str, bytes], None]] = []
        self._history = hashlib.sha256()
        self.network = SimulatedNetwork(
            self.clock, self.random, self._on_delivery, new_link
        )

    def random(self, purpose: str) -> Random:
        """Return a new random stream for the given purpose."""
        # A string seed is hashed with SHA-512, so PYTHONHASHSEED has no effect.
        return Random(f"{self.seed} {purpose}")

    def host(self, name: str, address: str | None = None) -> Host:
        """Get or create the named host, and assign ``address`` to it."""
        if name not in self.hosts:
            self.hosts[name] = Host(self, name)
        if address is not None:
            self.network.assign_address(name, address)
        return self.hosts[name]

    def record(self, *event: object) -> None:
        """Add an event to the simulation's hash. Its ``repr`` must be deterministic."""
        self._history.update(f"{self.clock.seconds():.9f} {event!r}\n".encode())

    @property
    def digest(self) -> str:
        """A hash of every delivery and recorded event so far, with its time."""
        return self._history.hexdigest()

    def _on_delivery(self, source: str, target: str, data: bytes) -> None:
        self.record(source, target, data)
        for observer in self.delivery_observers:
            observer(source, target, data)


class Host:
    """A machine that runs one process at a time.

    :ivar wall_offset: the error of its wall clock, in seconds.
    :ivar slept: the seconds spent suspended, which its monotonic clock did not count.
    :ivar process: the current process.
    """

    def __init__(self, world: World, name: str) -> None:
        self.name = name
        self.wall_offset = 0.0
        self.slept = 0.0
        self.incarnation = 0
        self._clock_rate = 1.0
        self._world = world
        self._random = world.random(f"{name} threads")
        self.disk = SimulatedDisk(
            world.clock, world.random(f"{name} disk"), DiskSpeed()
        )
        self._create_process()

    def set_clock_rate(self, rate: float) -> None:
        """Set the rate of the monotonic clock. Call this before the run starts."""
        assert self._world.clock.events == 0
        self._clock_rate = self._clock.rate = rate

    def crash(self, *, power_lost: bool = False) -> None:
        """Kill the host's process at once, and prepare the host to start a new one.

        Timers and callbacks are dropped and connections are reset. Files remain,
        although a power cut may lose unsynced writes.
        """
        self.process.end()
        self._network.crash()
        self._world.network.crash(self.name)
        self.disk.crash(power_lost=power_lost)
        self._world.record("crash", self.name, power_lost)
        self.incarnation += 1
        self._create_process()

    def pause(self) -> None:
        """Pause the process, as SIGSTOP does. Its sockets stay open."""
        self._world.record("pause", self.name)
        self.process.pause()

    def resume(self) -> None:
        """Resume the process, starting with the events that queued up."""
        self._world.record("resume", self.name)
        self.process.resume()
        self._world.network.deliver_pending(self.name)

    def stall(self, seconds: float) -> None:
        """Pause the process briefly, whether or not it also hangs.

        Afterwards it runs its overdue timers either before or after it reads its
        sockets, as a reactor does.
        """
        process, clock = self.process, self._world.clock
        read = partial(self._world.network.deliver_pending, self.name)

        def resume() -> None:
            process.resume("stall")
            if self._random.random() < 0.5:
                read()
            else:
                clock.callLater(0, read)

        process.pause("stall")
        clock.callLater(seconds, resume)

    def _create_process(self) -> None:
        process = f"{self.name} {self.incarnation}"
        self.process = self.disk.process
        self._clock = HostClock(self._world.clock, self.process, self._clock_rate)
        self._network = HostNetwork(self._world.network, self.name)
        self._world.network.processes[self.name] = self.process
        self.environment = Environment(
            clock=self._clock,
            real_clock=self._clock,
            uptime=self,
            wall=self._wall,
            is_low_on_descriptors=lambda: False,
            random=self._world.random(f"{process} choices"),
            token_bytes=self._world.random(f"{process} tokens").randbytes,
            network=self._network,
            disk=self.disk,
            in_thread=self._in_thread,
        )

    def seconds(self) -> float:
        """Return the host's uptime, including time spent suspended."""
        return self._clock.seconds() + self.slept

    def _wall(self) -> float:
        return EPOCH + self._world.clock.seconds() + self.slept + self.wall_offset

    def _in_thread(
        self, function: Callable[..., Any], *args: Any, **kw: Any
    ) -> Deferred[Any]:
        done: Deferred[Any] = Deferred()

        def finish() -> None:
            if not done.called:  # It may have been cancelled.
                execute(function, *args, **kw).chainDeferred(done)

        delay = COMPUTATION_SECONDS * (0.5 + self._random.random())
        self._clock.callLater(delay, finish)
        return done
