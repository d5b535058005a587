"""Mutants of request handlers, coordinators, clients and feeds."""

from __future__ import annotations

from dataclasses import replace as changed
from typing import Any

import msgspec

from cartnet.base.errors import ApiError
from cartnet.replication.client.link import Link
from cartnet.replication.client.outcome import CallOutcome
from cartnet.replication.client.watch import Watch
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.replica.pending import PendingProposals
from cartnet.replication.replica.reconfiguration import Reconfiguration
from cartnet.replication.replica.replica import Replica
from cartnet.shop.accounts import handlers, logins
from cartnet.shop.accounts.passwords import Passwords
from cartnet.shop.accounts.shard_locator import ShardLocator
from cartnet.shop.api import shard_handlers as shard
from cartnet.shop.api.forwarder import Forwarder
from cartnet.shop.api.throttle import LoginFailures
from cartnet.shop.catalogue import cache_feed
from cartnet.shop.catalogue.cache import CatalogueCache
from cartnet.shop.catalogue.routes import CatalogueRoutes
from cartnet.shop.checkout import coordinator
from cartnet.shop.checkout.commands import Allocated, OutOfStock, Shortage
from cartnet.shop.checkout.coordinator import Coordinator
from cartnet.shop.checkout.saga import CheckoutSaga
from tests.simulator.mutants.mutant import Replace, mutant


@mutant("M40", "who loses the office says that what it has proposed was not done")
def _(replace: Replace) -> None:
    def refuse_waiting(self: Any, not_leader: Any) -> None:
        original(self, not_leader)
        for _, answered, _ in self._in_log.values():
            if not answered.called:
                answered.errback(not_leader())

    original = replace(PendingProposals, "fail_queued", refuse_waiting)


@mutant("M41", "a new leader does not look for its predecessor's checkouts")
def _(replace: Replace) -> None:
    def survey(*args: Any) -> Any:
        return changed(original(*args), pending=())

    original = replace(coordinator, "_scan", survey)


@mutant("M42", "a checkout whose decision is lost on its way is refused")
def _(replace: Replace) -> None:
    async def take(self: Any, take: Any) -> Any:
        args = msgspec.to_builtins(take)
        del args["do"]
        try:
            answer = await self._inventory.call("take", args, resend=False)
        except ApiError:
            short = Shortage(take.lines[0].item, take.lines[0].quantity, 0)
            return OutOfStock((short,))
        return coordinator._DECISIONS.decode(answer)

    replace(Coordinator, "_allocate", take)


@mutant("M43", "a coordinator hands on other prices than were taken")
def _(replace: Replace) -> None:
    def decided(self: Any, decision: Any) -> None:
        if isinstance(decision, Allocated):
            lines = [changed(line, price=line.price + 1) for line in decision.lines]
            total = sum(line.quantity * line.price for line in lines)
            decision = changed(decision, lines=tuple(lines), total=total)
        original(self, decision)

    changed = msgspec.structs.replace
    original = replace(CheckoutSaga, "on_decision", decided)


@mutant("M44", "a balancer's feed does not tell of items that are gone")
def _(replace: Replace) -> None:
    def changes(self: Any, from_revision: int | None, **which: bool) -> Any:
        changed = original(self, from_revision, **which)
        return msgspec.structs.replace(changed, removed=())

    original = replace(CatalogueCache, "changes", changes)


@mutant("M45", "a feed begins with what changes, not with all there is")
def _(replace: Replace) -> None:
    def changes(self: Any, from_revision: int | None, **which: bool) -> Any:
        known = self.revision if from_revision is None else from_revision
        return original(self, known, **which)

    original = replace(CatalogueCache, "changes", changes)


@mutant("M46", "a feed tells the last change twice")
def _(replace: Replace) -> None:
    def send(self: Any, event: bytes) -> None:
        original(self, event)
        original(self, event)

    original = replace(cache_feed._Watcher, "_send", send)


@mutant("M47", "a feed that is lost is not resumed elsewhere")
def _(replace: Replace) -> None:
    replace(Watch, "_start_later", lambda self: None)


@mutant("M48", "balancers answer with their copy of the inventory, as if it were new")
def _(replace: Replace) -> None:
    async def get_inventory(self: Any, asked: Any) -> Any:
        if not self._catalogue.ready:
            return await original(self, asked)
        return self._catalogue.inventory()

    original = replace(CatalogueRoutes, "_get_inventory", get_inventory)


@mutant("M50", "any replica reads its own tables, a follower too")
def _(replace: Replace) -> None:
    def read(self: Any, query: Any, *, stale: bool = False) -> Any:
        return original(self, query, stale=True)

    original = replace(Replica, "read", read)


@mutant("M51", "a client takes a sending that was lost for one that was not done")
def _(replace: Replace) -> None:
    def lost(self: Any) -> Any:
        then = original(self)
        self.unknown = False
        return then

    original = replace(CallOutcome, "record_no_reply", lost)


@mutant("M52", "balancers give each sending a key of its own")
def _(replace: Replace) -> None:
    def forward(
        self: Any, asked: Any, group: Any, args: Any = None, *, write: bool = False
    ) -> Any:
        asked.request = msgspec.structs.replace(asked.request, key=None)
        return original(self, asked, group, args, write=write)

    original = replace(Forwarder, "forward", forward)


@mutant("M53", "any password is right")
def _(replace: Replace) -> None:
    async def verify(self: Any, known: str | None, *rest: Any) -> bool:
        await original(self, known, *rest)
        return known is not None

    original = replace(Passwords, "verify", verify)


@mutant("M54", "a username lives where its balancer thinks, not where the group says")
def _(replace: Replace) -> None:
    def remember(self: Any, username: str, shard: str) -> None:
        original(self, username, min(self._known.values(), default=shard))

    original = replace(ShardLocator, "_remember", remember)


@mutant("M55", "an account with failed logins is locked for good")
def _(replace: Replace) -> None:
    def check(self: Any, attempt: Any) -> None:
        if attempt.origin in self._failures:
            raise ApiError("rate_limited", "too many failed logins of this account")

    replace(LoginFailures, "check", check)


@mutant("M61", "a checkout that is not decided in time is said not to be done")
def _(replace: Replace) -> None:
    replace(shard, "_undecided", lambda: ApiError("conflict", "not decided"))


@mutant("M62", "an operator who comes before the account is told of a wrong password")
def _(replace: Replace) -> None:
    replace(
        logins, "NOT_BOOTSTRAPPED", CommandRejected("unauthenticated", "wrong password")
    )


@mutant("M75", "a client does not close the connections that it gives up")
def _(replace: Replace) -> None:
    def drop(self: Any) -> None:
        if self._connection is not None:
            self._connection = None
            self._lost()

    replace(Link, "drop", drop)


@mutant("M76", "a coordinator that is deposed leaves its end to nobody")
def _(replace: Replace) -> None:
    replace(Coordinator, "_on_failure", lambda self, failure: failure)


@mutant("M68", "a coordinator does not hand on the total that is expected")
def _(replace: Replace) -> None:
    async def take(self: Any, take: Any) -> Any:
        return await original(self, msgspec.structs.replace(take, expected_total=None))

    original = replace(Coordinator, "_allocate", take)


@mutant("M69", "balancers refuse the operator's changes")
def _(replace: Replace) -> None:
    async def operate(self: Any, asked: Any) -> Any:
        raise ApiError("forbidden", "only the operator may change the inventory")

    replace(CatalogueRoutes, "forward", operate)


@mutant("M70", "accounts are made under no key")
def _(replace: Replace) -> None:
    def create(**command: Any) -> Any:
        return original(**{**command, "key": None})

    original = replace(handlers, "CreateAccount", create)


@mutant("M74", "a replica that has lost its file is never counted again")
def _(replace: Replace) -> None:
    replace(Reconfiguration, "_admit", lambda self, name, file_id: None)
