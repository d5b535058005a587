"""Checks the shop's state at the end of a live check (a test of a running cluster).

The final orders, stock and replica states must agree with the recorded calls.
"""

from collections import Counter
from typing import Any

import msgspec

from cartnet.replication.storage.digest import abbreviate
from cartnet.verification.live.findings import describe_order
from cartnet.verification.live.observations import Observations
from cartnet.verification.workload import models
from cartnet.verification.workload.history import Operation
from cartnet.verification.workload.item_reads import ItemRead, item_read
from cartnet.verification.workload.linearizable import TimedStep
from cartnet.verification.workload.orders import check_total, is_same_order


def check_orders(observations: Observations) -> list[TimedStep]:
    """Check that the shop ends with exactly the orders that it confirmed to clients.

    This covers guarantees S1, S8 and S10. Each checkout with an unknown outcome may
    account for one more order.

    :return: the sales and restocks that appeared in no response, as steps for the
        inventory's linearizability check.
    """
    require = observations.findings.require
    acknowledged: dict[str, Operation] = {}
    unknown: dict[str, list[Operation]] = {}
    for each in observations.operations:
        if (
            each.call == "checkout"
            and each.user in observations.orders
            and not each.is_repeat
        ):
            if each.outcome == "ok":
                acknowledged[each.response["id"]] = each
            elif each.outcome == "unknown":
                unknown.setdefault(each.user, []).append(each)
    listed = {
        order["id"]: (user, order)
        for user, orders in observations.orders.items()
        for order in orders
    }
    for number, operation in acknowledged.items():
        user, order = listed.get(number, ("", None))
        require(
            "S1 an acknowledged order still exists at the end, unchanged",
            user == operation.user
            and order is not None
            and is_same_order(order, operation.response),
            operation,
            ", but in the list: ",
            "nothing" if order is None else msgspec.json.encode(order).decode(),
        )
        check_total(operation, operation.response["total"], observations.findings)
    extra_steps = []
    found: Counter[str] = Counter()
    for number, (user, order) in listed.items():
        if order["status"] == "cancelled":
            extra_steps.append(_restock_step(order, acknowledged.get(number)))
        if number in acknowledged or order["status"] == "pending":
            continue
        candidates = unknown.get(user, [])
        found[user] += 1
        require(
            "S10 every order comes from a checkout that was not rejected",
            found[user] <= len(candidates),
            describe_order(order),
            " of ",
            user,
        )
        if candidates:
            step = models.sale_step(order, {})
            extra_steps.append(
                TimedStep(step, candidates[0].invoked, None, describe_order(order))
            )
    return extra_steps


def _restock_step(order: Any, checkout: Operation | None) -> TimedStep:
    """Return the linearizability step that restocks a cancelled order.

    The step may take effect at any time after the order's checkout began.
    """
    lines = [(line["item"], line["quantity"]) for line in order["lines"]]
    invoked = 0 if checkout is None else checkout.invoked
    return TimedStep(
        models.restock_step(lines),
        invoked,
        None,
        f"{describe_order(order)} was cancelled",
    )


def check_stock(observations: Observations) -> None:
    """Check that every unit supplied is either in stock or sold (guarantee S7)."""
    if observations.stock is None or not _is_certain(observations):
        return
    supplied, sold = _supplied(observations), _sold(observations)
    for item in sorted(observations.scope.counted):
        left = observations.stock.get(item)
        observations.findings.require(
            "S7 supplied = in stock + sold",
            left is not None and supplied[item] == left + sold[item],
            item,
            f": supplied {supplied[item]}, in stock {left}, sold {sold[item]} "
            "(unless somebody else has bought or changed it)",
        )


def describe_stock(observations: Observations) -> str:
    """Format "supplied = in stock + sold" for each item whose supply is tracked."""
    supplied, sold = _supplied(observations), _sold(observations)
    stock = observations.stock or {}
    return ", ".join(
        f"{observations.short_name(item)}: {supplied[item]} = {stock.get(item)} + "
        f"{sold[item]} sold"
        for item in sorted(observations.scope.counted)
    )


def _is_certain(observations: Observations) -> bool:
    """Return whether all stock changes and all sales are known for certain."""
    for each in observations.operations:
        supplied = each.call in ("put_item", "update_inventory") and not each.is_repeat
        if supplied and each.outcome == "unknown":
            return False
        if each.call == "checkout" and each.user not in observations.orders:
            return False
    orders = [order for orders in observations.orders.values() for order in orders]
    return all(order["status"] in ("placed", "unpaid") for order in orders)


def _supplied(observations: Observations) -> Counter[str]:
    supplied: Counter[str] = Counter()
    for each in observations.operations:
        if each.user == "operator" and each.outcome == "ok" and not each.is_repeat:
            if each.call == "put_item":
                supplied[each.args["item"]] += each.args["stock"]
            elif each.call == "update_inventory":
                supplied[each.args["item"]] += each.args["quantity_change"]
    return supplied


def _sold(observations: Observations) -> Counter[str]:
    sold: Counter[str] = Counter()
    for orders in observations.orders.values():
        for order in orders:
            for line in order["lines"]:
                sold[line["item"]] += line["quantity"]
    return sold


def check_usernames(observations: Observations) -> None:
    """Check that all responses put each username on the same shard (guarantee S9)."""
    users = dict.fromkeys(each.user for each in observations.operations)
    for user in users:
        if user in ("", "operator"):
            continue
        shards = observations.reported_shards(user)
        observations.findings.require(
            "S9 D1 a username is on one shard",
            len(shards) <= 1,
            observations.short_name(user),
            " is on ",
            ", ".join(shards),
        )


def check_sessions(observations: Observations) -> None:
    """Check that the operator account's login session stayed valid (guarantee S1).

    Simulated shoppers check their own sessions.
    """
    for each in observations.operations:
        if each.user != "operator" or each.call == "login" or each.outcome == "unknown":
            continue
        error = each.error if each.outcome == "refused" else None
        observations.findings.require(
            "S1 a session stays valid until logout",
            error is None or error.code != "unauthenticated",
            each,
        )


def check_replicas(observations: Observations) -> None:
    """Check that each term had one leader and each log index one state digest.

    These are guarantees S2 and S4.
    """
    for (group, term), leaders in observations.leaders.items():
        observations.findings.require(
            "S2 R1 a term has one leader",
            len(leaders) == 1,
            f"{group} in term {term}: {', '.join(sorted(leaders))}",
        )
    for (group, index), digests in observations.digests.items():
        if len(digests) > 1:
            prefixes = abbreviate(*digests.values())
            observations.findings.require(
                "S4 R5 equal indexes mean equal tables",
                len(set(digests.values())) == 1,
                f"{group} at index {index}: ",
                ", ".join(map(" has ".join, zip(digests, prefixes, strict=True))),
            )


def check_feeds(observations: Observations) -> None:
    """Check that reads and subscriptions show the same items at each inventory revision
    (invariant F3).
    """
    seen: dict[int, list[tuple[ItemRead, object]]] = {}

    def compare(read: ItemRead | None, source: object) -> None:
        if read is None or not read.is_exact:
            return
        earlier = seen.setdefault(read.revision, [])
        for known, origin in earlier:
            feed = isinstance(source, str) or isinstance(origin, str)
            observations.findings.require(
                f"{'F3' if feed else 'S5'} each revision has the same items everywhere",
                read.agrees_with(known),
                source,
                f" shows {read.table} at revision {read.revision}, but ",
                origin,
                f" {known.table}",
            )
        if all(known.ids not in (None, read.ids) for known, _ in earlier):
            earlier.append((read, source))

    for each in _reads(observations):
        compare(item_read(each), each)
    for watcher in observations.watchers:
        for state in watcher.states:
            compare(state, watcher.name)


def check_revisions(observations: Observations) -> None:
    """Check that a later inventory read never has an older revision (guarantee S5)."""
    timeline: list[tuple[int, int, Operation]] = []
    for each in _reads(observations):
        if each.stale:
            continue
        timeline.append((each.invoked, 0, each))
        if each.returned is not None:
            timeline.append((each.returned, 1, each))
    newest: Operation | None = None
    for _, is_return, each in sorted(timeline, key=lambda moment: moment[:2]):
        revision = each.response["revision"]
        if is_return:
            if newest is None or revision > newest.response["revision"]:
                newest = each
        elif newest is not None:
            observations.findings.require(
                "S5 R12 a later read never has an older revision",
                revision >= newest.response["revision"],
                each,
                " came after ",
                newest,
            )


def _reads(observations: Observations) -> list[Operation]:
    """Return the operations whose response has the inventory's items and revision."""
    return [each for each in observations.operations if item_read(each) is not None]
