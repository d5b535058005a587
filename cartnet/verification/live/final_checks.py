"""The last phase of a live check: liveness checks, final reads and clean-up."""

from collections.abc import Callable, Coroutine, Mapping
from typing import Any, Final

from twisted.internet.defer import CancelledError, Deferred, gatherResults
from twisted.internet.defer import TimeoutError as DeferredTimeoutError
from twisted.internet.interfaces import IReactorTime
from twisted.internet.task import deferLater

from cartnet.base.errors import ApiError
from cartnet.ops.output import count
from cartnet.verification.live.findings import describe
from cartnet.verification.live.observations import Observations
from cartnet.verification.workload.device import Device
from cartnet.verification.workload.history import Operation
from cartnet.verification.workload.workload import Workload

FINAL_PHASE_SECONDS_MAX: Final = 60.0
"""The time allowed for all liveness checks, counted from when the workload stops."""

INTERRUPTED_SECONDS_MAX: Final = 5.0
"""The time allowed for the liveness checks if a signal interrupted the workload."""

CLEAN_UP_SECONDS_MAX: Final = 20.0
POLL_SECONDS: Final = 0.05

SERVING: Final = "all groups accept writes"
CUSTOMERS_FINISHED: Final = "all customers get responses"
OUTCOMES_KNOWN: Final = "no outcome is unknown"
PLACED: Final = "no order is pending"
CAUGHT_UP: Final = "feeds show the final stock"


class FinalPhase:
    """Stops the workload, waits for the cluster to settle, and cleans up."""

    def __init__(
        self, workload: Workload, clock: IReactorTime, observations: Observations
    ) -> None:
        self._workload = workload
        self._clock = clock
        self._observations = observations
        self._since = 0.0
        self._is_small = True

    async def settle(self) -> None:
        """Wait for each liveness condition in turn, and record how long it took."""
        workload, observations = self._workload, self._observations
        self._since = self._clock.seconds()
        workload.stop()
        workload.probe(
            [name for name in observations.groups if name not in ("lb", "it")]
        )
        await self._wait_until(SERVING, self._unproven)
        if observations.awaited[SERVING] is None and not observations.interrupted:
            await self._identify_failing_groups()
        await self._wait_until(CUSTOMERS_FINISHED, self._still_running)
        workload.resolve_unknown()
        await self._wait_until(OUTCOMES_KNOWN, self._unknown_outcomes)
        await self._await_orders()
        await self._read_carts()
        await self._read_stock()
        await self._wait_until(CAUGHT_UP, self._lagging_watcher)
        observations.failures = [
            failure.getTraceback() for failure in workload.failures
        ]

    async def _wait_until(self, goal: str, missing: Callable[[], str | None]) -> None:
        began = self._clock.seconds()
        while (missed := missing()) is not None:
            if self._seconds_left <= 0:
                self._observations.awaited[goal] = None
                self._observations.missing[goal] = missed
                return
            await deferLater(self._clock, POLL_SECONDS)
        self._observations.awaited[goal] = self._clock.seconds() - began

    @property
    def _seconds_left(self) -> float:
        """The seconds left until the deadline for all conditions."""
        hurried = self._observations.interrupted
        most = INTERRUPTED_SECONDS_MAX if hurried else FINAL_PHASE_SECONDS_MAX
        return self._since + most - self._clock.seconds()

    def _unproven(self) -> str | None:
        prober, observations = self._workload.prober, self._observations
        if prober.done:
            used_shards = {
                observations.shard(device.user) for device in self._workload.devices
            }
            unused = [name for name in prober.unproven if name not in used_shards]
            observations.unused = tuple(
                each for each in unused if each not in ("lb", "it")
            )
        missing = [each for each in prober.unproven if each not in observations.unused]
        return ", ".join(missing) or None

    async def _identify_failing_groups(self) -> None:
        """Find out exactly which groups reject writes.

        The first round of test writes stops at the first group that fails, so send a
        write to each remaining group.
        """
        workload, item = self._workload, self._observations.scope.items[0]
        writes: dict[str, Coroutine[Any, Any, Operation]] = {}
        if workload.operator.session is not None:
            writes["it"] = workload.operator.change_stock(item, 1, keep_retrying=True)
        signed_in = {d.shard: d for d in workload.devices if d.session is not None}
        for shard, device in signed_in.items():
            args = {"item": item}
            writes[shard] = device.call(
                device.user,
                "remove_from_cart",
                args,
                key=device.new_key(),
                keep_retrying=True,
            )
        attempts = [
            Deferred.fromCoroutine(self._within(INTERRUPTED_SECONDS_MAX, each))
            for each in writes.values()
        ]
        accepted = {
            group
            for group, done in zip(writes, await gatherResults(attempts), strict=True)
            if done is not None and done.outcome == "ok"
        }
        if accepted:
            accepted.add("lb")
        failing = [each for each in workload.prober.unproven if each not in accepted]
        late = f"{self._observations.missing[SERVING]}, which accept writes now"
        self._observations.missing[SERVING] = ", ".join(failing) or late

    def _still_running(self) -> str | None:
        return (
            f"{self._workload.busy} customers are still waiting"
            if self._workload.busy
            else None
        )

    def _unknown_outcomes(self) -> str | None:
        if not self._workload.busy:
            return None
        unknown = [
            each for each in self._observations.operations if each.outcome == "unknown"
        ]
        if not unknown:
            return None
        number = count(len(unknown), "operation")
        return f"{number}, such as {describe(unknown[0])}"

    # --- Final reads -----------------------------------------------------------------

    async def _await_orders(self) -> None:
        """Read every user's orders until none is pending."""
        began = self._clock.seconds()
        devices = {device.user: device for device in self._workload.devices}
        signed_in = {u: d for u, d in devices.items() if d.session is not None}
        self._observations.missing[PLACED] = "no orders could be read"
        while self._seconds_left > 0:
            for user, device in signed_in.items():
                orders = await self._within(self._seconds_left, orders_of(device))
                if orders is not None:
                    self._observations.orders[user] = orders
            pending = self._pending(signed_in)
            if not pending:
                self._observations.awaited[PLACED] = self._clock.seconds() - began
                return
            self._observations.missing[PLACED] = ", ".join(pending)
            await deferLater(self._clock, 4 * POLL_SECONDS)
        self._observations.awaited[PLACED] = None

    def _pending(self, devices: dict[str, Device]) -> list[str]:
        short = self._observations.short_name
        unseen = [
            f"orders of {short(u)}"
            for u in devices
            if u not in self._observations.orders
        ]
        return unseen + [
            f"order {order['id']} of {short(user)}"
            for user, orders in self._observations.orders.items()
            for order in orders
            if order["status"] == "pending"
        ]

    async def _read_carts(self) -> None:
        """Read every cart once more, to detect a lost final write."""
        for device in self._workload.devices:
            if device.session is not None:
                read_cart = device.call(device.user, "get_cart", keep_retrying=True)
                await self._within(self._seconds_left, read_cart)

    async def _read_stock(self) -> None:
        read = self._workload.operator.read_items(keep_retrying=True)
        operation = await self._within(self._seconds_left, read)
        if operation is not None and operation.outcome == "ok":
            self._observations.stock = {
                each["id"]: each["stock"] for each in operation.response["items"]
            }
            self._is_small = operation.call == "get_inventory"
            if not self._is_small:
                self._workload.watch_items()

    def _lagging_watcher(self) -> str | None:
        if self._observations.stock is None:
            return None  # The final stock is unknown, so there is nothing to compare.
        for watcher in self._workload.live_watchers(is_small=self._is_small):
            table = watcher.states[-1].table if watcher.states else {}
            shown = {item: stock for item, (_, stock) in table.items()}
            if shown != self._observations.stock:
                shown_text, actual_text = (
                    _format_stock(shown),
                    _format_stock(self._observations.stock),
                )
                return (
                    f"{watcher.name} shows {shown_text}, but the stock is {actual_text}"
                )
        return None

    # --- Clean-up --------------------------------------------------------------------

    async def clean_up(self) -> None:
        """Remove the items that the check created, empty its carts and log out."""
        operator, observations = self._workload.operator, self._observations
        end = self._clock.seconds() + CLEAN_UP_SECONDS_MAX
        for item in observations.scope.items if operator.session is not None else ():
            removal = operator.remove(item, keep_retrying=True)
            gone = await self._within(end - self._clock.seconds(), removal)
            known = gone is not None and gone.outcome in ("ok", "refused")
            if not known:
                observations.leftovers.append(
                    f"the test item {item} may still be in the inventory: "
                    "remove it by hand"
                )
        devices = [each for each in self._workload.devices if each.session is not None]
        for device in {each.user: each for each in devices}.values():
            await self._within(end - self._clock.seconds(), device.empty_cart())
        for caller in (*devices, operator):
            if caller.session is not None:
                await self._within(end - self._clock.seconds(), caller.log_out())

    async def _within(self, seconds: float, work: Coroutine[Any, Any, Any]) -> Any:
        """Return the result of ``work``, or None if it timed out or was rejected."""
        deferred = Deferred.fromCoroutine(work)
        try:
            return await deferred.addTimeout(max(0.1, seconds), self._clock)
        except DeferredTimeoutError, CancelledError, ApiError:
            return None


def _format_stock(stock: Mapping[str, int]) -> str:
    each = (f"{number} of {item}" for item, number in sorted(stock.items()))
    return ", ".join(each) or "no items"


async def orders_of(device: Device) -> list[Any] | None:
    """Return the orders of a simulated shopper, newest first, or None on failure."""
    orders: list[Any] = []
    args: dict[str, Any] = {"limit": 1000}
    while True:
        page = await device.call(device.user, "list_orders", args, keep_retrying=True)
        if page.outcome != "ok":
            return None
        orders += page.response["orders"]
        if page.response["next"] is None:
            return orders
        args = {"limit": 1000, "before": page.response["next"]}
