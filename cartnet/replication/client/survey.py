"""Asks several replicas a question, and tells the slow ones from the absent ones.

The kernel accepts connections even for a process that is paused or overloaded. So a
replica whose port accepts them is slow, and one whose port refuses them is absent.
"""

from collections.abc import Awaitable, Callable, Iterable, Mapping
from enum import Enum
from typing import Final, override

from twisted.internet import error
from twisted.internet.interfaces import IReactorTime
from twisted.internet.protocol import Factory, Protocol

from cartnet.base.environment import Network
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather, pause
from cartnet.replication.client.link import RejectedError

_RETRY_SECONDS: Final = 0.25
_PROBE_SECONDS_MAX: Final = 0.5


class NoAnswer(Enum):
    """The reasons why a replica has not answered, as phrases that follow its name."""

    ABSENT = "refuses connections"
    SLOW = "accepts connections, but does not answer"
    REJECTING = "accepts connections, but rejects the handshake or the request"
    UNREACHABLE = "neither accepts nor refuses connections"


def none_is_slow(replies: Mapping[str, object]) -> bool:
    return NoAnswer.SLOW not in replies.values()


def has_answer_or_none_is_slow(replies: Mapping[str, object]) -> bool:
    has_answer = any(not isinstance(each, NoAnswer) for each in replies.values())
    return has_answer or none_is_slow(replies)


async def survey[T](
    network: Network,
    clock: IReactorTime,
    addresses: Callable[[], Iterable[tuple[str, str]]],
    ask: Callable[[str], Awaitable[T]],
    seconds: float,
    is_settled: Callable[[Mapping[str, T | NoAnswer]], bool] = none_is_slow,
) -> dict[str, T | NoAnswer]:
    """Ask all replicas in rounds, until the replies are settled or the time is up.

    Return each one's latest answer, or the reason why it has given none.

    :param addresses: returns the names and addresses of the replicas, for each round.
    :param ask: makes one attempt to ask the named replica, or raises ``ApiError``.
    :param seconds: the time after which no new round starts. With 0, there is one.
    """
    deadline = clock.seconds() + seconds
    replies: dict[str, T | NoAnswer] = {}

    async def ask_once(name: str, address: str) -> T | NoAnswer:
        try:
            return await ask(name)
        except ApiError as failure:
            is_rejected = isinstance(failure, RejectedError) or (
                failure.code not in ("unavailable", "timeout")
            )
        found = await probe_port(network, clock, address)
        if found is NoAnswer.SLOW and is_rejected:
            return NoAnswer.REJECTING
        # Silence does not undo a sign of life. A paused process even stops accepting
        # connections once its backlog is full.
        earlier = replies.get(name, found)
        is_news = found is NoAnswer.ABSENT or (
            found is NoAnswer.SLOW and isinstance(earlier, NoAnswer)
        )
        return found if is_news else earlier

    while True:
        asked = dict(addresses())
        outcomes = await gather(ask_once(*each) for each in asked.items())
        replies = dict(zip(asked, outcomes, strict=True))
        if is_settled(replies) or clock.seconds() >= deadline:
            return replies
        await pause(clock, _RETRY_SECONDS)


async def probe_port(network: Network, clock: IReactorTime, address: str) -> NoAnswer:
    """Open and close a connection, to learn why a replica has not answered."""
    connecting = network.client(address).connect(Factory.forProtocol(_PortProbe))
    try:
        await connecting.addTimeout(_PROBE_SECONDS_MAX, clock)
    except error.ConnectionRefusedError:
        return NoAnswer.ABSENT
    except Exception:
        return NoAnswer.UNREACHABLE
    return NoAnswer.SLOW


class _PortProbe(Protocol):
    @override
    def connectionMade(self) -> None:
        assert self.transport is not None
        self.transport.loseConnection()
