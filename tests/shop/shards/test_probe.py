"""A call that any shard can serve, while shards are slow or silent."""

import math
from functools import partial
from types import SimpleNamespace

from twisted.internet.defer import Deferred
from twisted.internet.task import Clock

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.shop.shards.probe import PROBE_SECONDS_MAX, ShardProbe

DEADLINE_SECONDS = 9
STEP_SECONDS = 0.125


class Shards:
    """Two shards, each with the seconds that it takes to read and to write."""

    def __init__(self, **seconds):
        self.clock, self.calls, self.error = Clock(), [], None
        self._seconds = seconds
        clients = {n: SimpleNamespace(call=partial(self._read, n)) for n in seconds}
        self._probe = ShardProbe(clients, self.clock)

    def _read(self, name, *_, deadline, **__):
        self.calls.append(f"probe {name}")
        return Deferred.fromCoroutine(self._wait(self._seconds[name][0], deadline))

    async def _write(self, name, deadline):
        self.calls.append(f"write {name}")
        await self._wait(self._seconds[name][1], deadline)
        return name

    async def _wait(self, seconds, deadline):
        left = deadline - self.clock.seconds()
        await pause(self.clock, min(seconds, left))
        if self.error or seconds > left:
            raise ApiError(self.error or "timeout", "")

    def call_any(self):
        """Return the shard that served a write, or the error's code."""
        deadline, results = self.clock.seconds() + DEADLINE_SECONDS, []
        call = self._probe.call_any(list(self._seconds), self._write, deadline)
        result = Deferred.fromCoroutine(call).addErrback(lambda f: f.value.code)
        result.addBoth(results.append)
        while not results:
            self.clock.advance(STEP_SECONDS)
        return results[0]


def test_a_healthy_shard_is_not_probed():
    shards = Shards(s1=(0, 0), s2=(0, 0))
    assert (shards.call_any(), shards.calls) == ("s1", ["write s1"])


def test_a_silent_shard_delays_only_the_first_call():
    shards = Shards(s1=(math.inf, math.inf), s2=(0, 0))

    assert shards.call_any() == "s2"
    assert shards.clock.seconds() == PROBE_SECONDS_MAX
    assert shards.call_any() == "s2"
    assert shards.clock.seconds() == PROBE_SECONDS_MAX + STEP_SECONDS


def test_slow_shards_do_not_get_every_call_twice():
    shards = Shards(s1=(0, 2), s2=(0, 2))

    for _ in range(4):
        shards.call_any()

    assert sum(call.startswith("write") for call in shards.calls) == 5


def test_a_slow_disk_gets_the_remaining_time():
    assert Shards(s1=(0, 7), s2=(0, 7)).call_any() == "s2"


def test_a_refusal_is_not_repeated_elsewhere():
    shards = Shards(s1=(0, 0), s2=(0, 0))
    shards.error = "overloaded"
    assert (shards.call_any(), shards.calls) == ("overloaded", ["write s1"])


def test_without_any_shard_the_call_is_unavailable():
    silent = math.inf, math.inf
    assert Shards(s1=silent, s2=silent).call_any() == "unavailable"
