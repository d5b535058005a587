"""Checks that each replica votes once per term, and syncs a vote before sending it."""

from cartnet.replication.cluster.topology import Group
from cartnet.replication.raft.messages import RequestVote, RequestVoteReply
from cartnet.replication.rpc.raft_messages import BadMessage, decode_message
from cartnet.verification.simulator.checks.files import FileChecker
from cartnet.verification.workload.findings import Tally

_MARK = b'"request_vote'


class VoteChecker:
    """Checks the vote messages between the members of one group."""

    def __init__(self, group: Group, files: FileChecker, tally: Tally) -> None:
        self._is_member = group.is_replica_name
        self._files = files
        self._tally = tally
        self._votes: dict[tuple[str, int], str] = {}

    def on_delivery(self, source: str, target: str, data: bytes) -> None:
        """Check the Raft votes in data that the network delivers.

        A message that is split across two deliveries is skipped.

        :raises GuaranteeViolation: the replica voted twice in a term, or before
            syncing.
        """
        if _MARK not in data or not (
            self._is_member(source) and self._is_member(target)
        ):
            return
        for line in data.splitlines():
            try:
                message = decode_message(line)
            except BadMessage:
                continue
            if isinstance(message, RequestVote):
                self._check_vote(source, message.term, source)
            elif isinstance(message, RequestVoteReply) and message.granted:
                self._check_vote(source, message.term, target)

    def _check_vote(self, voter: str, term: int, candidate: str) -> None:
        first = self._votes.setdefault((voter, term), candidate)
        self._tally.require(
            "R7 S2 one vote per term, across all restarts",
            first == candidate,
            f"{voter} votes for {first} and {candidate} in term {term}",
        )
        self._tally.require(
            "R7 S2 a vote is on disk before it is sent",
            self._files.has_durable_vote(voter, term, candidate),
            f"{voter} votes for {candidate} in {term}, but none of its files "
            "has held that vote",
        )
