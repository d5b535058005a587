"""Checks that stale reads return only states that really existed."""

from bisect import bisect_left, bisect_right
from collections import defaultdict

from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.history import Operation, OperationHistory
from cartnet.verification.workload.item_reads import item_read


def check(history: OperationHistory, tally: Tally) -> None:
    """Compare stale reads with the linearizable reads before and after them.

    :raises GuaranteeViolation: a stale read returned a state that was never committed.
    """
    stale: dict[str, list[Operation]] = defaultdict(list)
    linearizable: dict[str, list[Operation]] = defaultdict(list)
    for operation in history.operations:
        if operation.outcome == "ok" and (subject := _subject(operation)) is not None:
            (stale if operation.stale else linearizable)[subject].append(operation)
    for subject, reads in stale.items():
        _compare(reads, linearizable[subject], tally)


def _subject(operation: Operation) -> str | None:
    """Return a key for the data that an operation has read.

    The key is the username for a user's cart, ``""`` for the inventory, or None for
    anything else.
    """
    if "items" not in operation.response:
        return None
    if "revision" in operation.response:
        return ""
    return operation.user if "version" in operation.response else None


def _version(operation: Operation) -> int:
    response = operation.response
    found = response["revision"] if "revision" in response else response["version"]
    assert isinstance(found, int)
    return found


def _agree(stale: Operation, other: Operation) -> bool:
    """Return whether two responses with the same version can both be right."""
    one, two = item_read(stale), item_read(other)
    if one is not None and two is not None:
        return not one.is_exact or one.agrees_with(two)
    return _cart_lines(stale) == _cart_lines(other)


def _cart_lines(operation: Operation) -> list[tuple[str, int]]:
    return [(each["item"], each["quantity"]) for each in operation.response["items"]]


def _compare(
    stale: list[Operation], linearizable: list[Operation], tally: Tally
) -> None:
    known = {_version(each): each for each in linearizable}
    # For each linearizable read, the oldest version seen by it or by any later one.
    linearizable.sort(key=lambda each: each.invoked)
    called = [each.invoked for each in linearizable]
    oldest = [_version(each) for each in linearizable]
    for at in range(len(oldest) - 2, -1, -1):
        oldest[at] = min(oldest[at], oldest[at + 1])
    # The linearizable reads' versions, in order of return.
    by_return = sorted((each.returned or 0, _version(each)) for each in linearizable)
    for read in stale:
        version = _version(read)
        assert read.returned is not None
        tally.require(
            "S5 a stale read is flagged as stale",
            read.response.get("stale") is True,
            read,
        )
        later = bisect_right(called, read.returned)
        tally.require(
            "R12 a stale read is never ahead of a later linearizable read",
            later == len(oldest) or version <= oldest[later],
            read,
            ", but a later read saw ",
            oldest[later:][:1],
        )
        tally.require(
            "S5 a stale read returns a state that existed",
            version not in known or _agree(read, known[version]),
            read,
            ", not ",
            known.get(version),
        )
        before = by_return[: bisect_left(by_return, (read.invoked, 0))]
        newest = max((version for _, version in before), default=0)
        tally.reached["a stale read was behind"] += version < newest
