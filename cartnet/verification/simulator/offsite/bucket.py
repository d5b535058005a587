"""An in-memory backup bucket, with outages, lost replies and delayed writes."""

from collections.abc import Callable, Sequence
from typing import Any, Final

from twisted.internet.defer import Deferred, execute

from cartnet.ops.backups.offsite.bucket import BucketError, StoredObject
from cartnet.verification.simulator.offsite.options import BUCKET_URL
from cartnet.verification.simulator.process import SimulatedProcess
from cartnet.verification.simulator.world import EPOCH, World
from cartnet.verification.workload.findings import Tally

LATENCY_SECONDS: Final = 0.005
"""The usual mean delay of a request, and of its reply."""

LATE_SECONDS_MAX: Final = 4.0
"""A write that was reported as failed may take effect this much later."""


class MemoryBucket:
    """Implements ``Bucket`` without faults.

    :ivar stored: each object's data and the time at which it was written, by name.
    :param now: returns the bucket's time.
    """

    url = BUCKET_URL

    def __init__(self, now: Callable[[], float]) -> None:
        self.stored: dict[str, tuple[bytes, float]] = {}
        self.now = now

    def put(self, name: str, data: bytes) -> None:
        self.stored[name] = data, self.now()

    def get(self, name: str) -> bytes | None:
        return self.stored[name][0] if name in self.stored else None

    def objects(self, folder: str) -> list[StoredObject]:
        return [
            StoredObject(name, len(data), stored_at)
            for name, (data, stored_at) in self.stored.items()
            if name.startswith(f"{folder}/")
        ]

    def folders(self, folder: str) -> list[str]:
        prefix = f"{folder}/" if folder else ""
        rests = (name[len(prefix) :] for name in self.stored if name.startswith(prefix))
        return sorted({rest.partition("/")[0] for rest in rests if "/" in rest})

    def delete(self, names: Sequence[str]) -> None:
        for name in names:
            self.stored.pop(name, None)


class SimulatedBucket:
    """Implements ``Bucket`` with injected delays and failures, for backup uploaders.

    :ivar contents: the objects, which the checks read without faults.
    :ivar changes: every write and deletion, oldest first. A deletion has None in place
        of the object's data.
    :ivar on_change: called with each of these changes, after it has taken effect.
    :ivar is_down: whether every request fails without an effect.
    :ivar latency: the mean delay of a request and of its reply, in seconds.
    :ivar failure_rate: the fraction of requests that are reported as failed. Some of
        them still take effect.
    """

    url = BUCKET_URL

    def __init__(self, world: World, tally: Tally) -> None:
        self.contents = MemoryBucket(lambda: EPOCH + world.clock.seconds())
        self.changes: list[tuple[str, bytes | None]] = []
        self.on_change: Callable[[str, bytes | None], None] = lambda *_: None
        self._world = world
        self._tally = tally
        self._random = world.random("bucket")
        self.heal()

    def heal(self) -> None:
        self.is_down, self.latency, self.failure_rate = False, LATENCY_SECONDS, 0.0

    def in_thread(
        self, process: SimulatedProcess, function: Callable[..., Any], *args: Any
    ) -> Deferred[Any]:
        """Call a function for a process, with the delays of a request to the bucket.

        The request still reaches the bucket if the call is cancelled or the process is
        killed.
        """
        done: Deferred[Any] = Deferred()
        clock = self._world.clock

        def arrive() -> None:
            if not process.alive:
                self._tally.reached["a request outlived its uploader"] += 1
            execute(function, *args).addBoth(reply)

        def reply(result: Any) -> None:
            clock.callLater(self._delay(), process.enter, deliver, result)

        def deliver(result: Any) -> None:
            if not done.called:
                done.callback(result)

        if process.alive:
            clock.callLater(self._delay(), arrive)
        return done

    def _delay(self) -> float:
        return self.latency * self._random.uniform(0, 2)

    def put(self, name: str, data: bytes) -> None:
        if not self._fails():
            self._change(name, data)
            return
        match self._random.randrange(3):
            case 0:
                self._tally.reached["the reply to a put was lost"] += 1
                self._change(name, data)
            case 1:
                self._tally.reached["a put landed late"] += 1
                delay = self._random.uniform(0, LATE_SECONDS_MAX)
                self._world.clock.callLater(delay, self._change, name, data)
        raise BucketError("The request has timed out.")

    def delete(self, names: Sequence[str]) -> None:
        shuffled, fails = self._random.sample(names, len(names)), self._fails()
        for name in shuffled[: self._random.randint(0, len(names)) if fails else None]:
            if name in self.contents.stored:
                self._change(name, None)
        if fails:
            self._tally.reached["pruning was interrupted"] += 1
            raise BucketError("The request has timed out.")

    def get(self, name: str) -> bytes | None:
        return self._readable().get(name)

    def objects(self, folder: str) -> list[StoredObject]:
        found = self._readable().objects(folder)
        return self._random.sample(found, len(found))

    def folders(self, folder: str) -> list[str]:
        return self._readable().folders(folder)

    def _readable(self) -> MemoryBucket:
        if self._fails():
            raise BucketError("The request has timed out.")
        return self.contents

    def _fails(self) -> bool:
        """Return whether a request that reaches the bucket is reported as failed."""
        if self.is_down:
            raise BucketError("The bucket is down.")
        return self._random.random() < self.failure_rate

    def _change(self, name: str, data: bytes | None) -> None:
        # Do not record the data: a base backup is a ZIP file that contains the real
        # time, so its bytes differ between runs.
        self._world.record("bucket", name, data is None)
        self.changes.append((name, data))
        if data is None:
            self.contents.delete([name])
        else:
            self.contents.put(name, data)
        self.on_change(name, data)
