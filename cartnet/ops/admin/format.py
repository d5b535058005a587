"""Formats replica statuses and tables as text for the admin line."""

from collections.abc import Collection, Sequence

from cartnet.base import versions
lazy from cartnet.replication.replica.status import Status
lazy from cartnet.supervisor.shard_admin import ShardSummary


def columns(rows: Sequence[Sequence[str]]) -> list[str]:
    """Align cells in columns two spaces apart, without trailing whitespace."""
    widths: dict[int, int] = {}
    for row in rows:
        for position, cell in enumerate(row):
            widths[position] = max(widths.get(position, 0), len(cell))
    return [
        "  ".join(
            cell.ljust(widths[position]) for position, cell in enumerate(row)
        ).rstrip()
        for row in rows
    ]


def _is_gateway(status: Status) -> bool:
    """Return whether the status is from a stateless gateway to PostgreSQL.

    A gateway has no Raft term and no database file.
    """
    has_no_log = not status.term and not status.database_bytes
    return has_no_log and status.role in ("leader", "candidate")


def _database_state(status: Status) -> str:
    state = "answers" if status.role == "leader" else "does not answer"
    return f"the database {state}"


def format_list(
    statuses: Sequence[Status], not_added: Collection[str] = ()
) -> list[str]:
    """Format the output of ``list``: one line per replica.

    A replica that is not alive shows only its state. A live one also shows whether it
    is stopped or not ready, and a leader lists the members that block an upgrade to the
    newest format version.

    :param not_added: replicas that are in the configuration file but are not members.
    """
    return columns([_row(status, status.name in not_added) for status in statuses])


def _row(status: Status, not_added: bool) -> list[str]:
    row = [status.name, status.address, status.state]
    if status.removed or not_added:
        return [*row, "removed" if status.removed else "not added"]
    if status.waits is not None:
        return [*row, f"waits for its disk: {status.waits}"]
    if status.state != "alive":
        return [*row, "-"]
    if _is_gateway(status):
        return [*row, _database_state(status)]
    log = f"term={status.term} commit={status.commit} applied={status.applied}"
    row += [status.role, log]
    if status.role == "-":
        return row  # The replica is still reading its file.
    if status.stopped is not None:
        row.append("stopped")
    if status.not_ready is not None:
        row.append("not ready")
    row.append(f"version={status.version}")
    if status.awaited:
        row.append(f"waits for {' '.join(status.awaited)}")
    elif status.speaks < versions.NEWEST:
        # A leader that runs the previous release does not know that it waits.
        row.append("older release")
    return row


def format_shards(shards: Sequence[ShardSummary]) -> list[str]:
    """Format the output of ``shards``: one line per shard."""
    return columns(
        [
            [
                shard.name,
                shard.state,
                f"users={'-' if shard.users is None else shard.users}",
                " ".join(shard.addresses),
            ]
            for shard in shards
        ]
    )


def format_status(status: Status) -> list[str]:
    """Format the output of ``status`` for one replica."""
    lines = [f"{status.name}  {status.address}  {status.state}"]
    if status.removed:
        lines.append("  removed from its group")
    if status.waits is not None:
        lines.append(f"  waits for its disk: {status.waits}")
    if status.state != "alive":
        return lines
    if _is_gateway(status):
        up = f"up {status.uptime_seconds:.0f} s, connections={status.connections}"
        return [*lines, f"  {_database_state(status)}", f"  {up}"]
    lines += [
        f"role={status.role} term={status.term} leader={status.leader or '-'}",
        f"log first={status.first} last={status.last}"
        f" commit={status.commit} applied={status.applied}",
        *([] if status.digest is None else [_digest(status)]),
        f"version={status.version}",
        *(f"waits for {name}: {why}" for name, why in status.awaited.items()),
        f"up {status.uptime_seconds:.0f} s, "
        f"writes={status.writes}{_write_latency(status)}",
        *(
            f"peer {peer.name} match={peer.match} lag={peer.lag}"
            for peer in status.peers
        ),
        f"database={status.database_bytes} bytes"
        f" connections={status.connections} queue={status.queue_depth}",
        *(
            [
                f"the replicated clock is {status.ahead_seconds} s ahead of the "
                "machines' clocks"
            ]
            if status.ahead_seconds
            else ()
        ),
        *([f"stopped: {status.stopped}"] if status.stopped is not None else ()),
        *([f"not ready: {status.not_ready}"] if status.not_ready is not None else ()),
    ]
    return [lines[0], *(f"  {line}" for line in lines[1:])]


def _digest(status: Status) -> str:
    return f"digest={str(status.digest)[:16]}... after {status.digest_index}"


def _write_latency(status: Status) -> str:
    """Format the write latency percentiles, or "" if there were no recent writes."""
    if status.write_p50_ms is None:
        return ""
    return f" p50={status.write_p50_ms:g} ms p99={status.write_p99_ms:g} ms"
