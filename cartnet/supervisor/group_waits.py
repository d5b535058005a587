"""Reports each group whose leader this process cannot reach, with the reason.

The replicas are asked over the network, even those in this process. The check
therefore meets the same obstacles as a request, such as an expired certificate.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping
from functools import partial
from typing import Final, override

from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cartnet.base.errors import ApiError
from cartnet.base.logs.wait_notice import WaitNotice
from cartnet.base.manual import cite_manual
from cartnet.base.timeouts import gather
from cartnet.replication.client.group import GroupClient
from cartnet.replication.client.link import (
    NO_ANSWER,
    NOT_RUNNING,
    OWN_EXPIRED,
    THEIRS_EXPIRED,
    UnreachableError,
)
from cartnet.replication.cluster.topology import Group
from cartnet.replication.raft.quorum import majority
from cartnet.replication.replica.status import Status
from cartnet.shop.api.calls import STATUS
from cartnet.shop.api.sender import send
from cartnet.supervisor.periodic_check import PeriodicCheck

WAIT_CHECK_SECONDS: Final = 1.0
"""The pause between two checks that every group has a leader."""

_RENEW: Final = f"Renew it: see {cite_manual('operator/certificates', 'Renewing')}."
_ADVICE: Final = {
    NOT_RUNNING: "Start the missing replicas.",
    NO_ANSWER: "Check the network and the hosts' load.",
    OWN_EXPIRED: _RENEW,
    THEIRS_EXPIRED: _RENEW,
}


class GroupWaits(PeriodicCheck):
    """Checks the groups regularly, and keeps a :class:`WaitNotice` for each.

    :param groups: returns the groups that this process needs, with current members.
    """

    failure_message = "the check for the groups' leaders failed"

    def __init__(
        self,
        groups: Callable[[], Iterable[Group]],
        clients: Mapping[str, GroupClient],
        clock: IReactorTime,
        logger: Logger,
    ) -> None:
        super().__init__(clock, logger)
        self._groups = groups
        self._clients = clients
        self._notices: dict[str, WaitNotice] = {}
        self._leaders: dict[str, str] = {}

    @override
    async def _run(self) -> None:
        while True:
            await self._pause(WAIT_CHECK_SECONDS)
            groups = list(self._groups())
            for name in sorted(self._notices.keys() - {each.name for each in groups}):
                self._notices.pop(name).update(None)
            await gather(self._check(group) for group in groups)

    async def _check(self, group: Group) -> None:
        if group.name not in self._notices:
            self._notices[group.name] = WaitNotice(
                _subject(group), self._clock, self._logger
            )
        self._notices[group.name].update(await self._find_obstacle(group))

    async def _find_obstacle(self, group: Group) -> str | None:
        """Return why a group cannot serve this process, or None if it can."""
        replies: dict[str, Status | str] = {}
        # While the last known leader serves, its answer is enough.
        if (leader := self._leaders.pop(group.name, None)) in group.names:
            assert leader is not None
            replies[leader] = await self._ask(group, leader)
        if not any(map(_is_serving, replies.values())):
            others = [name for name in group.names if name not in replies]
            answers = await gather(self._ask(group, name) for name in others)
            replies.update(zip(others, answers, strict=True))
        for name, reply in replies.items():
            if _is_serving(reply):
                self._leaders[group.name] = name
                return None
        return _explain(group, replies)

    async def _ask(self, group: Group, name: str) -> Status | str:
        """Return a replica's status, or the reason why it gives none."""
        member = partial(self._clients[group.name].call_member, name)
        try:
            return await send(member, STATUS.bind(None))
        except UnreachableError as error:
            return error.reason
        except ApiError as error:
            return NO_ANSWER if error.code == "timeout" else error.message


def _subject(group: Group) -> str:
    if group.kind == "shard":
        return f"shard {group.name}"
    return "the balancers" if group.kind == "balancer" else "the inventory"


def _is_serving(reply: Status | str) -> bool:
    return isinstance(reply, Status) and reply.role == "leader" and not reply.stopped


def _explain(group: Group, replies: Mapping[str, Status | str]) -> str:
    """Say why a group does not serve, given each member's status or failure."""
    running: list[str] = []
    absent: dict[str, list[str]] = defaultdict(list)
    for member in group.members:
        reply = replies[member.name]
        if isinstance(reply, str):
            absent[reply].append(f"{member.name} at {member.address}")
        elif reply.stopped:
            section = cite_manual("operator/repair", "Repairing a stopped group")
            return f"the group has stopped: {reply.stopped}. See {section}."
        else:
            running.append(member.name)
    needed, names = majority(len(group.voters)), ", ".join(running)
    advice = [_ADVICE[reason] for reason in absent if reason in _ADVICE]
    if not running:
        summary = "no replica can be reached"
    elif len({*running} & {*group.voters}) < needed:
        summary = f"a leader needs {needed} replicas, but only {names} can be reached"
    else:
        summary = f"there is no leader among {names}"
        advice.append("The replicas' logs may say why.")
    if absent:
        parts = [f"{', '.join(each)}: {reason}" for reason, each in absent.items()]
        summary += f" ({'; '.join(parts)})"
    return " ".join([f"{summary}.", *dict.fromkeys(advice)])
