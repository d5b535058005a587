"""A simulated picture store, and a task that keeps giving an item new pictures."""

from contextlib import suppress
from typing import Final

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.shop.pictures.names import stem_of
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.workload.operator import InventoryOperator

HOST: Final = "photographer"
THINK_SECONDS: Final = 1.0


class SimulatedPictures:
    """Stands in for ``ReplicatedStore``, whose replicas need real folders.

    :ivar stored: the pictures, by name.
    :ivar is_stopping: set this to end :meth:`keep_photographing`.
    """

    def __init__(self, cluster: SimulatedCluster) -> None:
        self.stored: dict[str, bytes] = {}
        self.is_stopping = False
        self._cluster = cluster
        self._random = cluster.random("pictures")
        # Store one picture that no item ever uses, so that no log entry mentions it.
        self._add()

    def _add(self) -> str:
        data = b"\x89PNG\r\n\x1a\n" + self._random.randbytes(16)
        name = f"{stem_of(data)}.png"
        self.stored[name] = data
        return name

    async def keep_photographing(self, operator: InventoryOperator) -> None:
        """Store a picture and then give it to an item, as the operator's page does."""
        balancers = self._cluster.client("lb", HOST)
        clock = self._cluster.environment(HOST).clock
        while not self.is_stopping:
            if operator.session is not None:
                args = {"item": operator.scope.items[0], "picture": self._add()}
                key = f"{HOST}-{len(self.stored)}"
                with suppress(ApiError):
                    await balancers.call(
                        "change_item",
                        args,
                        session=operator.session,
                        key=key,
                        resend=True,
                    )
            await pause(clock, self._random.expovariate(1 / THINK_SECONDS))

    async def names_in(self, bucket: str) -> set[str]:
        self._require_inventory()
        return {name for name in self.stored if name.startswith(bucket)}

    async def get(self, name: str) -> bytes | None:
        self._require_inventory()
        return self.stored.get(name)

    def _require_inventory(self) -> None:
        if self._cluster.leader(self._cluster.topology.inventory.name) is None:
            raise ApiError("unavailable", "the pictures cannot be read")
