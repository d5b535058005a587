"""The picture store on the inventory's replicas, as its clients see it.

A picture never changes, and its name is a hash of its content. The store therefore
needs no leader and no log. A write goes to all voting replicas, and a read needs only
one intact copy.
"""

from collections import Counter
from collections.abc import Callable, Coroutine, Iterable, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, Final

from twisted.internet.defer import Deferred
from twisted.python.failure import Failure

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import IterativeSemaphore
from cartnet.replication.client.interfaces import GroupCalls
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.replication.raft.quorum import majority
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.sender import send
from cartnet.shop.pictures import calls
from cartnet.shop.pictures.calls import NAMES_PER_CALL_MAX
from cartnet.shop.pictures.names import is_intact
from cartnet.shop.pictures.store import CHUNK_BYTES

FIND_SECONDS_MAX: Final = 1.0
"""The longest wait for a replica to say whether it has a picture, provided that enough
other replicas answer.
"""

CHUNK_SECONDS_MAX: Final = 15.0
"""The longest wait for any other reply, such as to the read or write of one chunk."""


class ReplicatedStore:
    """Implements :class:`~cartnet.shop.pictures.store.PictureStore`.

    :param client: a client of the inventory group. It should be used only for pictures,
        so that no other call waits behind a picture.
    """

    def __init__(
        self, client: GroupCalls, membership: MembershipView, environment: Environment
    ) -> None:
        self._client = client
        self._membership = membership
        self._environment = environment
        # Upload one picture at a time, so that other requests never have to wait behind
        # many chunks.
        self._one_upload = IterativeSemaphore(1)

    @property
    def members(self) -> Sequence[str]:
        """The names of the inventory's current members, including learners."""
        return self._membership.topology.inventory.names

    @property
    def _voters(self) -> Sequence[str]:
        return self._membership.topology.inventory.voters

    def stop(self) -> None:
        """Close the connections."""
        self._client.stop()

    # --- The whole group -------------------------------------------------------------

    async def put(self, name: str, data: bytes) -> None:
        """Store a picture, and return once a majority of replicas have it on disk.

        The transfers to the other replicas continue in the background.
        """
        voters = self._voters
        needed = majority(len(voters))
        async with self._one_upload:
            stored, errors = await _ask(
                voters,
                lambda member: self._write_to(member, name, data),
                lambda results: len(results) >= needed,
            )
        if len(stored) >= needed:
            return
        reason = next(iter(errors.values())).message
        raise ApiError("unavailable", f"the picture cannot be stored: {reason}")

    async def has(self, name: str) -> bool:
        return await self._find_holder(name, self.members) is not None

    async def get(self, name: str) -> bytes | None:
        candidates, failure = list(self.members), None
        while holder := await self._find_holder(name, candidates):
            candidates.remove(holder)
            try:
                if (data := await self.read_from(holder, name)) is not None:
                    return data
            except ApiError as error:
                failure = error
        if failure is not None:
            raise _unreadable(failure)
        return None

    async def lacking(self, names: Sequence[str]) -> list[str]:
        voters = self._voters

        def lacking_in(found: dict[str, list[str]]) -> list[str]:
            copies = Counter(name for held in found.values() for name in held)
            return [name for name in names if copies[name] < majority(len(voters))]

        found, _ = await self._find(voters, names, lambda found: not lacking_in(found))
        return lacking_in(found)

    async def names_in(self, bucket: str) -> set[str]:
        """Return the names of a bucket's pictures, from all voters that respond.

        A bucket is the group of pictures whose names start with the same two hex
        digits. The call fails if too few voters respond for the list to be complete.
        """
        # A backup lists every bucket, and must not wait for a hung member each time.
        present, absences = await self._find(self._voters, [])
        found, errors = await _ask(present, lambda member: self.list_at(member, bucket))
        self._require_majority(absences | errors)
        return {name for held in found.values() for name in held}

    async def holds_last_copy(self, member: str) -> bool:
        """Return whether a member responds, and has a picture that no other one has."""
        digests, _ = await _ask(self.members, self.digests_at)
        own = digests.pop(member, {})
        for bucket, digest in own.items():
            if all(theirs.get(bucket) != digest for theirs in digests.values()):
                listed, _ = await _ask(
                    [member, *digests], partial(self.list_at, bucket=bucket)
                )
                if set(listed.pop(member, ())).difference(*listed.values()):
                    return True
        return False

    async def _find_holder(self, name: str, members: Sequence[str]) -> str | None:
        """Return the member that is first to report having the picture."""
        found, errors = await self._find(
            members, [name], lambda results: any(results.values())
        )
        holder = next((member for member, held in found.items() if held), None)
        if holder is None:
            self._require_majority(errors)
        return holder

    async def _find(
        self,
        members: Sequence[str],
        names: Sequence[str],
        is_enough: Callable[[dict[str, list[str]]], bool] = lambda _: False,
    ) -> tuple[dict[str, list[str]], dict[str, ApiError]]:
        """Ask members which of ``names`` they have. See :func:`_ask` for the result.

        Slow members are waited for only if too few others answer.
        """
        for seconds in (FIND_SECONDS_MAX, CHUNK_SECONDS_MAX):
            find = partial(self.find_at, names=names, timeout=seconds)
            found, errors = await _ask(members, find, is_enough)
            if is_enough(found) or self._majority_failure(errors) is None:
                break
        return found, errors

    def _require_majority(self, errors: dict[str, ApiError]) -> None:
        if (failure := self._majority_failure(errors)) is not None:
            raise _unreadable(failure)

    def _majority_failure(self, errors: dict[str, ApiError]) -> ApiError | None:
        """Return an error if a majority of the voting replicas have failed to answer.

        Every picture is stored on a majority, so with fewer failures at least one
        replica that has it has answered. Learners do not count: after a recovery, the
        lost replicas are learners until they are removed.
        """
        voters = self._voters
        failures = [error for member, error in errors.items() if member in voters]
        return failures[0] if len(failures) >= majority(len(voters)) else None

    # --- One member ------------------------------------------------------------------

    async def find_at(
        self, member: str, names: Sequence[str], timeout: float = CHUNK_SECONDS_MAX
    ) -> list[str]:
        """Return the names in ``names`` for which a member has the picture."""
        call = calls.FIND_PICTURES(names=list(names))
        return (await self._send(member, call, timeout)).names

    async def list_at(self, member: str, bucket: str) -> list[str]:
        """Return the names of a member's pictures in one bucket (name prefix)."""
        names: list[str] = []
        call = calls.LIST_PICTURES(bucket=bucket)
        while True:
            page = (await self._send(member, call)).names
            names += page
            if len(page) < NAMES_PER_CALL_MAX:
                return names
            call = calls.LIST_PICTURES(bucket=bucket, after=page[-1])

    async def digests_at(self, member: str) -> dict[str, str]:
        """Return a hash of a member's picture names for each bucket (name prefix)."""
        return (await self._send(member, calls.GET_PICTURE_DIGESTS())).digests

    async def read_from(self, member: str, name: str) -> bytes | None:
        """Return a member's copy of a picture, or None if that copy is damaged."""
        chunks: list[bytes] = []
        while not chunks or len(chunks[-1]) == CHUNK_BYTES:
            call = calls.READ_PICTURE(name=name, offset=len(chunks) * CHUNK_BYTES)
            chunks.append((await self._send(member, call)).data)
        data = b"".join(chunks)
        if await self._environment.in_thread(is_intact, name, data):
            return data
        with suppress(ApiError):
            await self._send(member, calls.CHECK_PICTURE(name=name))
        return None

    async def _write_to(self, member: str, name: str, data: bytes) -> None:
        transfer = self._environment.token_bytes(32).hex()
        for offset in range(0, len(data), CHUNK_BYTES):
            call = calls.WRITE_PICTURE(
                name=name,
                offset=offset,
                transfer=transfer,
                data=data[offset : offset + CHUNK_BYTES],
                last=offset + CHUNK_BYTES >= len(data),
            )
            await self._send(member, call)

    async def _send[T](
        self, member: str, call: BoundCall[T], timeout: float = CHUNK_SECONDS_MAX
    ) -> T:
        transport = partial(self._client.call_member, member)
        return await send(transport, call, timeout=timeout)


def _unreadable(cause: ApiError) -> ApiError:
    # Report only the cause's code. Its message may contain a replica's address, and
    # anyone who requests a picture can see this error.
    return ApiError(
        "unavailable", f"the replicas that store pictures are failing ({cause.code})"
    )


async def _ask[T](
    members: Iterable[str],
    request: Callable[[str], Coroutine[Any, Any, T]],
    is_enough: Callable[[dict[str, T]], bool] = lambda _: False,
) -> tuple[dict[str, T], dict[str, ApiError]]:
    """Ask members in parallel, until all have finished or the results are enough.

    Return the results and the errors, each by member.
    """
    pending = set(members)
    results: dict[str, T] = {}
    failures: dict[str, Failure] = {}
    done: Deferred[None] = Deferred()

    def record(outcome: T | Failure, member: str) -> None:
        pending.remove(member)
        if isinstance(outcome, Failure):
            failures[member] = outcome
        else:
            results[member] = outcome
        if not done.called and (not pending or is_enough(results)):
            done.callback(None)

    for member in sorted(pending):
        Deferred.fromCoroutine(request(member)).addBoth(record, member)
    if pending:
        await done
    errors = {}
    for member, failure in failures.items():
        if not isinstance(failure.value, ApiError):
            failure.raiseException()
        errors[member] = failure.value
    return results, errors
