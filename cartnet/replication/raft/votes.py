"""The rules for granting votes, in every role.

See the Raft dissertation, 3.4, 3.6.1, 4.2.3, 9.6.
"""

from cartnet.replication.raft.messages import (
    PreVote,
    PreVoteReply,
    RequestVote,
    RequestVoteReply,
)
lazy from cartnet.replication.raft.raft import Raft


def handle_pre_vote(raft: Raft, sender: str, request: PreVote) -> None:
    """Reply whether ``sender`` would get this replica's vote, without voting.

    A pre-vote (Raft dissertation, 9.6) is not granted while this replica's real vote is
    still being synced, because that vote may decide the current election. On slow
    disks, pre-votes would otherwise cut every election short.
    """
    grantable = (
        raft.admitted
        and raft.vote_is_synced
        and request.term > raft.term
        and _is_up_to_date(raft, request)
    )
    if grantable and raft.role.in_lease:
        raft.role.defer_pre_vote(sender, request)
    granted = grantable and not raft.role.in_lease
    term = request.term if granted else raft.term
    raft.send(sender, PreVoteReply(term=term, granted=granted))


def should_ignore_vote(raft: Raft, request: RequestVote) -> bool:
    """Return whether to ignore a vote request because the leader seems alive.

    The request's term is not adopted, so a replica that was partitioned cannot depose a
    leader that a majority still follows (Raft dissertation, 4.2.3).
    """
    return raft.role.in_lease and not request.handed_over and request.term > raft.term


def handle_vote(raft: Raft, sender: str, request: RequestVote) -> None:
    """Grant at most one vote per term, and only to a candidate with an up-to-date log.

    See the Raft dissertation, 3.6.1.
    """
    assert request.term <= raft.term, "a higher term must be adopted first"
    granted = (
        raft.admitted
        and request.term == raft.term
        and raft.vote in (None, sender)
        and _is_up_to_date(raft, request)
    )
    if granted:
        raft.vote = sender
        raft.role.on_vote_granted()
    reply = RequestVoteReply(term=raft.term, granted=granted)
    raft.send_when_synced(sender, reply)


def _is_up_to_date(raft: Raft, request: PreVote | RequestVote) -> bool:
    """Return whether a candidate's log may hold every committed entry."""
    return request.last_index >= raft.required_index and raft.log.is_up_to_date(
        request.last_index, request.last_term
    )
