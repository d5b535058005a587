"""Faults that make wall clocks jump.

Drift of the monotonic clocks is not injected here: it is set once per simulation.
"""

from typing import Final

from cartnet.verification.simulator.faults.victims import Victims

JUMP_SECONDS_MAX: Final = 3600


class ClockFaults:
    """Injects wall clock faults. Each fault method returns whether it was applied."""

    def __init__(self, victims: Victims) -> None:
        self._victims = victims
        self._cluster = victims.cluster
        self._random = victims.random
        self._heal_count = 0

    def jump(self) -> bool:
        """Shift one wall clock, or sometimes all of them, by up to an hour."""
        jump = self._random.uniform(-JUMP_SECONDS_MAX, JUMP_SECONDS_MAX)
        all_hosts = self._random.random() < 0.2
        names = self._victims.names if all_hosts else [self._victims.any()]
        for name in names:
            self._cluster.world.hosts[name].wall_offset += jump
        return True

    def strobe(self) -> bool:
        """Make one wall clock jump back and forth repeatedly for a few seconds."""
        host = self._cluster.world.hosts[self._victims.any()]
        jump = self._random.uniform(-JUMP_SECONDS_MAX, JUMP_SECONDS_MAX)
        pause = self._random.choice((0.003, 0.05, 0.4))
        heal_count = self._heal_count

        def change(left: int, by: float) -> None:
            if left and self._heal_count == heal_count:
                host.wall_offset += by
                self._cluster.world.clock.callLater(pause, change, left - 1, -by)

        change(2 * self._random.randrange(1, 20), jump)
        return True

    def heal(self) -> None:
        """Reset all wall clocks to the true time."""
        self._heal_count += 1
        for name in self._cluster.topology.names:
            self._cluster.world.hosts[name].wall_offset = 0.0
