"""Mutants of request handlers, coordinators, clients and feeds."""

from dataclasses import replace as changed
from typing import Any

import msgspec

from cartnet.base import process_clock
from cartnet.base.errors import ApiError
from cartnet.base.process_clock import ProcessClock
from cartnet.replication.client.link import Link
from cartnet.replication.client.outcome import CallOutcome
from cartnet.replication.client.watch import Watch
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.replica.pending_requests import PendingProposals
from cartnet.replication.replica.reconfiguration import Reconfiguration
from cartnet.replication.replica.replica import Replica
from cartnet.shop.accounts import handlers, logins
from cartnet.shop.accounts.passwords import Passwords
from cartnet.shop.accounts.shard_locator import ShardLocator
from cartnet.shop.api.throttle import LoginFailures
from cartnet.shop.catalogue.cache import CatalogueCache
from cartnet.shop.catalogue.cache_feed import CachedCatalogueFeed
from cartnet.shop.catalogue.routes import CatalogueRoutes
from cartnet.shop.checkout import coordinator
from cartnet.shop.checkout import handlers as checkout_handlers
from cartnet.shop.checkout.batches import AllocationBatcher
from cartnet.shop.checkout.commands import Allocated, OutOfStock, Shortage
from cartnet.shop.checkout.coordinator import Coordinator
from cartnet.shop.checkout.saga import CheckoutSaga
from cartnet.shop.routing.forwarder import Forwarder
from tests.simulator.mutants.mutant import Replace, mutant


@mutant("M40", "a leader that steps down reports its logged proposals as failed")
def _(replace: Replace) -> None:
    def fail_queued(self: Any, not_leader: Any) -> None:
        original(self, not_leader)
        for _, deferred, _ in self._in_log.values():
            if not deferred.called:
                deferred.errback(not_leader())

    original = replace(PendingProposals, "fail_queued", fail_queued)


@mutant("M41", "a new leader does not resume pending checkouts")
def _(replace: Replace) -> None:
    def scan(*args: Any) -> Any:
        return changed(original(*args), pending=())

    original = replace(coordinator, "_scan", scan)


@mutant("M42", "a checkout is rejected if the inventory's reply is lost")
def _(replace: Replace) -> None:
    async def allocate(self: Any, command: Any, begun: Any) -> Any:
        args = msgspec.to_builtins(command)
        del args["do"]
        if begun.postcode:
            args["postcode"] = begun.postcode
        try:
            answer = await self._inventory.call("take", args, resend=False)
        except ApiError:
            short = Shortage(command.lines[0].item, command.lines[0].quantity, 0)
            return OutOfStock((short,))
        return coordinator._DECISIONS.decode(answer)

    replace(Coordinator, "_allocate", allocate)


@mutant("M43", "a coordinator changes the prices that the inventory decided")
def _(replace: Replace) -> None:
    def decided(self: Any, decision: Any) -> None:
        if isinstance(decision, Allocated):
            lines = [changed(line, price=line.price + 1) for line in decision.lines]
            total = sum(line.quantity * line.price for line in lines)
            decision = changed(decision, lines=tuple(lines), total=total)
        original(self, decision)

    changed = msgspec.structs.replace
    original = replace(CheckoutSaga, "on_decision", decided)


@mutant("M44", "a balancer's feed omits removed items")
def _(replace: Replace) -> None:
    def changes(self: Any, from_revision: int | None, **options: bool) -> Any:
        changed = original(self, from_revision, **options)
        return msgspec.structs.replace(changed, removed=())

    original = replace(CatalogueCache, "changes", changes)


@mutant("M45", "a feed starts without the current catalogue")
def _(replace: Replace) -> None:
    def changes(self: Any, from_revision: int | None, **options: bool) -> Any:
        known = self.revision if from_revision is None else from_revision
        return original(self, known, **options)

    original = replace(CatalogueCache, "changes", changes)


@mutant("M46", "a feed sends each event twice")
def _(replace: Replace) -> None:
    def send(self: Any, subscription: Any, event: bytes) -> None:
        original(self, subscription, event)
        original(self, subscription, event)

    original = replace(CachedCatalogueFeed, "_send", send)


@mutant("M47", "a lost watch does not fail over")
def _(replace: Replace) -> None:
    replace(Watch, "_start_later", lambda self: None)


@mutant("M48", "balancers answer linearizable reads from their cache")
def _(replace: Replace) -> None:
    async def get_inventory(self: Any, context: Any) -> Any:
        if not self._catalogue.ready:
            return await original(self, context)
        return self._catalogue.inventory()

    original = replace(CatalogueRoutes, "_get_inventory", get_inventory)


@mutant("M50", "every read is a stale read")
def _(replace: Replace) -> None:
    def read(self: Any, query: Any, *, stale: bool = False) -> Any:
        return original(self, query, stale=True)

    original = replace(Replica, "read", read)


@mutant("M51", "a client treats a lost reply as proof that the call failed")
def _(replace: Replace) -> None:
    def lost(self: Any) -> Any:
        action = original(self)
        self.unknown = False
        return action

    original = replace(CallOutcome, "record_no_reply", lost)


@mutant("M52", "balancers drop the client's idempotency key")
def _(replace: Replace) -> None:
    def forward(
        self: Any, context: Any, group: Any, args: Any = None, *, write: bool = False
    ) -> Any:
        context.request = msgspec.structs.replace(context.request, key=None)
        return original(self, context, group, args, write=write)

    original = replace(Forwarder, "forward", forward)


@mutant("M53", "any password is accepted")
def _(replace: Replace) -> None:
    async def verify(self: Any, known: str | None, *rest: Any) -> bool:
        await original(self, known, *rest)
        return known is not None

    original = replace(Passwords, "verify", verify)


@mutant("M54", "a balancer caches the wrong shard for a username")
def _(replace: Replace) -> None:
    def remember(self: Any, username: str, home: Any) -> None:
        cached = self._cache.values()
        original(self, username, min(cached, key=lambda e: e.shard, default=home))

    original = replace(ShardLocator, "_remember", remember)


@mutant("M55", "one failed login locks an account permanently")
def _(replace: Replace) -> None:
    def check(self: Any, attempt: Any) -> None:
        if attempt.origin in self._failures:
            raise ApiError("rate_limited", "too many failed logins of this account")

    replace(LoginFailures, "check", check)


@mutant("M61", "an undecided checkout is reported as failed")
def _(replace: Replace) -> None:
    replace(
        checkout_handlers, "_undecided", lambda: ApiError("conflict", "not decided")
    )


@mutant("M62", "an early operator login is reported as a wrong password")
def _(replace: Replace) -> None:
    replace(
        logins, "NOT_BOOTSTRAPPED", CommandRejected("unauthenticated", "wrong password")
    )


@mutant("M75", "a client leaks the connections that it drops")
def _(replace: Replace) -> None:
    def drop(self: Any) -> None:
        if self._connection is not None:
            self._connection = None
            self._fail_pending()

    replace(Link, "drop", drop)


@mutant("M76", "a coordinator leaves its cancellation unhandled on step-down")
def _(replace: Replace) -> None:
    replace(Coordinator, "_on_failure", lambda self, failure: failure)


@mutant("M68", "a coordinator drops the expected total")
def _(replace: Replace) -> None:
    async def allocate(self: Any, command: Any, begun: Any) -> Any:
        return await original(
            self, msgspec.structs.replace(command, expected_total=None), begun
        )

    original = replace(Coordinator, "_allocate", allocate)


@mutant("M69", "balancers reject the operator's changes")
def _(replace: Replace) -> None:
    async def operate(self: Any, context: Any) -> Any:
        raise ApiError("forbidden", "only the operator may change the inventory")

    replace(CatalogueRoutes, "forward", operate)


@mutant("M70", "accounts are created without an idempotency key")
def _(replace: Replace) -> None:
    def create(**command: Any) -> Any:
        return original(**{**command, "key": None})

    original = replace(handlers, "CreateAccount", create)


@mutant("M74", "a replica that has lost its file is never admitted again")
def _(replace: Replace) -> None:
    replace(Reconfiguration, "_admit", lambda self, name, file_id: None)


@mutant("M171", "one order's shortage fails all orders of its batch")
def _(replace: Replace) -> None:
    async def call_batch(self: Any, takes: Any) -> Any:
        decisions = await original(self, takes)
        short = [each for each in decisions if b'"out_of_stock"' in bytes(each)]
        return short[:1] * len(decisions) or decisions

    original = replace(AllocationBatcher, "_call_batch", call_batch)


@mutant("M500", "a stall counts towards the calls' deadlines")
def _(replace: Replace) -> None:
    replace(ProcessClock, "_excuse", lambda *_: None)


@mutant("M501", "a stall extends the deadlines by at most half a second")
def _(replace: Replace) -> None:
    replace(process_clock, "STALL_EXCUSED_SECONDS_MAX", 0.5)
