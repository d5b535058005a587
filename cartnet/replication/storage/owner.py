"""The ``meta`` table: a database's owner, format version and membership.

Each database has a random database id (``file_id``). The row ``founders`` maps each
replica to the database id that is registered with its group. One row is a checksum of
all the others.
"""

import json
from collections.abc import Callable
from dataclasses import dataclass
from typing import Final

import msgspec

from cartnet import __version__
from cartnet.base import versions
from cartnet.base.dbapi import Cursor
from cartnet.base.manual import cite_manual
from cartnet.replication.cluster.topology import Group
from cartnet.replication.raft.messages import ClusterConfiguration, Incarnation
from cartnet.replication.storage.journal import Damaged, checksum

FORMAT_WITHOUT_CHECKSUMS: Final = "1"

APPLICATION_ID: Final = int.from_bytes(b"cart")
"""Stored in the SQLite header, to identify a cartnet database even without tables."""

FILE_ID_BYTES: Final = 16


class StorageReplacedError(Exception):
    """This database is an old copy: the group has registered another in its place."""


class StartError(Exception):
    """A replica cannot start. The message is one line that says what to do."""


class UnformedError(StartError):
    """The database was created for another list of members, and never joined a group.

    It therefore holds no data and no votes.
    """


@dataclass(frozen=True)
class Owner:
    """The replica that a database belongs to.

    :ivar members: the name and address of every member of the group.
    :ivar members_hash: the hash of those members, which peers also compare.
    :ivar can_bootstrap: whether the members may bootstrap a group, which requires that
        the configured list of replicas has no vacant position (``-``).
    """

    cluster: str
    group: str
    replica: str
    members: tuple[tuple[str, str], ...]
    members_hash: str
    can_bootstrap: bool = True

    @classmethod
    def of(cls, cluster: str, group: Group, replica: str) -> Owner:
        members = tuple((member.name, member.address) for member in group.members)
        return cls(
            cluster, group.name, replica, members, group.members_hash, not group.vacant
        )


def is_fresh(cursor: Cursor) -> bool:
    """Return whether the database is still empty."""
    return not _tables(cursor) and not _has_application_id(cursor)


def create(cursor: Cursor, owner: Owner, token_bytes: Callable[[int], bytes]) -> None:
    """Create the ``meta`` table with the owner and a random database id."""
    cursor.execute(f"PRAGMA application_id = {APPLICATION_ID}")
    # WITHOUT ROWID avoids a separate index, which could be damaged on its own.
    cursor.execute(
        "CREATE TABLE meta (key TEXT PRIMARY KEY, value TEXT NOT NULL) WITHOUT ROWID"
    )
    meta = {
        "format": str(versions.NEWEST),
        "release": __version__,
        "cluster": owner.cluster,
        "group": owner.group,
        "replica": owner.replica,
        "members": json.dumps(owner.members),
        "members_hash": owner.members_hash,
        "file_id": token_bytes(FILE_ID_BYTES).hex(),
        "founders": "{}",
    }
    _write(cursor, meta, meta)


def read(cursor: Cursor) -> dict[str, str]:
    """Return the contents of the ``meta`` table, which must exist.

    :raises Damaged: if they fail their checksum.
    """
    meta = _unchecked(cursor)
    if meta.pop("checksum", None) != _checksum(meta):
        raise Damaged.bad_checksum("the table meta")
    return meta


def renew(cursor: Cursor, owner: Owner) -> None:
    """Update the stored members, and mark the file with the newest format version.

    Older releases refuse the file afterwards. Only storage's own tables change here.
    The state machine's tables are migrated by a log entry
    (:mod:`cartnet.replication.storage.apply`).
    """
    meta = read(cursor)
    renewed = {
        "members": json.dumps(owner.members),
        "members_hash": owner.members_hash,
    }
    if meta["format"] != str(versions.NEWEST):
        renewed |= {"format": str(versions.NEWEST), "release": __version__}
    if not renewed.items() <= meta.items():
        _write(cursor, renewed, {**meta, **renewed})


def save(cursor: Cursor, key: str, value: str) -> None:
    """Store ``value`` under ``key``."""
    _write(cursor, {key: value}, {**read(cursor), key: value})


def _unchecked(cursor: Cursor) -> dict[str, str]:
    cursor.execute("SELECT key, value FROM meta")
    return dict(cursor.fetchall())


def _write(cursor: Cursor, changes: dict[str, str], meta: dict[str, str]) -> None:
    """Write ``changes``, and the checksum of the resulting table ``meta``."""
    cursor.executemany(
        "INSERT INTO meta (key, value) VALUES (?, ?)"
        " ON CONFLICT (key) DO UPDATE SET value = excluded.value",
        {**changes, "checksum": _checksum(meta)}.items(),
    )


def _checksum(meta: dict[str, str]) -> str:
    # Sort by repr, because damage can change the keys' types.
    return str(checksum(*sorted(meta.items(), key=repr)))


def founders(meta: dict[str, str]) -> dict[str, str]:
    """Return each replica's registered database id; empty until the group forms."""
    found: dict[str, str] = json.loads(meta["founders"])
    return found


def save_founders(cursor: Cursor, admitted: dict[str, str]) -> None:
    """Store the database ids that are registered with the group.

    :raises StorageReplacedError: if this database was registered and no longer is. It
        must not be registered again under the same id, because peers may remember a
        higher start count for that id.
    """
    meta = read(cursor)
    own = meta["file_id"]
    if own in founders(meta).values() and own not in admitted.values():
        raise StorageReplacedError(
            "the database is an old copy: the group has since registered "
            "another database file for this replica"
        )
    save(cursor, "founders", json.dumps(admitted, sort_keys=True))


def configuration(meta: dict[str, str]) -> ClusterConfiguration | None:
    """Return the last applied cluster configuration, or None if there is none."""
    kept = meta.get("roster")
    return (
        None if kept is None else msgspec.json.decode(kept, type=ClusterConfiguration)
    )


def save_configuration(cursor: Cursor, applied: ClusterConfiguration) -> None:
    """Store the last applied cluster configuration.

    Call this in the transaction that flushes the tables up to its log entry.
    """
    save(cursor, "roster", msgspec.json.encode(applied).decode())


def epoch(meta: dict[str, str]) -> int:
    """Return the number that identifies the last restore or recovery, or 0."""
    return int(meta.get("epoch", "0"))


def save_epoch(cursor: Cursor, new: int) -> None:
    save(cursor, "epoch", str(new))


def count_start(cursor: Cursor) -> int:
    """Increment and return the number of times a replica has started on this file."""
    starts = int(read(cursor).get("starts", "0")) + 1
    save(cursor, "starts", str(starts))
    return starts


def incarnations(meta: dict[str, str]) -> dict[str, Incarnation]:
    """Return the last known incarnation of each other member."""
    return _decode_incarnations(meta.get("lives", "{}"))


def save_incarnations(cursor: Cursor, by_member: dict[str, Incarnation]) -> None:
    """Store the last known incarnation of each other member."""
    save(cursor, "lives", msgspec.json.encode(by_member).decode())


_decode_incarnations = msgspec.json.Decoder(dict[str, Incarnation]).decode


def admit(cursor: Cursor, name: str, file_id: str) -> None:
    """Replace the database id that is registered for replica ``name``."""
    save_founders(cursor, {**founders(read(cursor)), name: file_id})


def check(cursor: Cursor, owner: Owner, path: str) -> None:
    """Check that the database is empty or belongs to ``owner``.

    :raises StartError: if it belongs to another program or replica.
    :raises Damaged: if it is a cartnet database but is damaged.
    """
    if is_fresh(cursor):
        return
    meta = _read_ours(cursor, path)
    if not versions.FIRST <= int(meta["format"]) <= versions.NEWEST:
        raise _unsupported_format(path, meta["format"], meta.get("release"))
    base, is_custom, _ = meta.get("release", "").partition("+custom")
    if is_custom and base != __version__.partition("+")[0]:
        # A later release gives the same format version to other additions.
        raise StartError(
            f"{path} has the additions of cartnet {meta['release']}, which this "
            f"release ({__version__}) does not know: start the replica with that code,"
            " or undo its change; see"
            f" {cite_manual('developer/extending', 'Undoing a change')}"
        )
    actual = (meta["replica"], meta["group"], meta["cluster"])
    expected = (owner.replica, owner.group, owner.cluster)
    if actual != expected:
        raise StartError(
            f"{path} belongs to {_describe_replica(*actual)}, not to "
            f"{_describe_replica(*expected)}: move it away, or"
            " change `data` in the configuration"
        )
    # Before the bootstrap, only addresses identify the members.
    if (
        meta["members_hash"] != owner.members_hash
        and owner.can_bootstrap
        and not founders(meta)
    ):
        raise UnformedError(str(_members_mismatch(path, meta, owner)))


def check_member_names(cursor: Cursor, owner: Owner, path: str) -> None:
    """Check the configured member names against those stored in the database.

    This is for a replica without a join marker (the file which records that it has
    joined its group).

    :raises StartError: if they differ from the stored ones, and the group cannot have
        changed its members without this replica.
    """
    if is_fresh(cursor):
        return
    meta = read(cursor)
    names = founders(meta).keys()
    if owner.replica not in names or configuration(meta) is not None:
        return
    if names == dict(owner.members).keys():
        return
    # A mismatch is allowed if the other replicas may have changed the members without
    # this one. That requires other replicas, and a format that supports such changes.
    if len(names) == 1 or int(meta["format"]) < versions.V6:
        raise _members_mismatch(path, meta, owner)


def _members_mismatch(path: str, meta: dict[str, str], owner: Owner) -> StartError:
    return StartError(
        f"{path} was made for other members of group {owner.group}: "
        f"{_difference(meta['members'], owner)}; restore the configuration, or "
        "move all the group's databases away to start from scratch; to change "
        "a running group's members, use `cartnet ctl add-replica` and "
        "`remove-replica`"
    )


def _read_ours(cursor: Cursor, path: str) -> dict[str, str]:
    """Read ``meta`` after checking that this is a supported cartnet database.

    :raises StartError: if it belongs to another program or has an obsolete format.
    :raises Damaged: if it is a cartnet database but is damaged.
    """
    tables = _tables(cursor)
    if not _has_application_id(cursor) and not tables >= {"meta", "log", "hard_state"}:
        raise StartError(
            f"{path} is a SQLite database, but not one of cartnet's: move it away, or"
            " change `data` in the configuration"
        )
    cursor.execute("PRAGMA table_info(meta)")
    if [column[1] for column in cursor.fetchall()] != ["key", "value"]:
        raise Damaged.bad_definition("meta")
    unchecked = _unchecked(cursor)
    if "checksum" not in unchecked and (
        unchecked.get("format") == FORMAT_WITHOUT_CHECKSUMS
    ):
        raise _unsupported_format(path, FORMAT_WITHOUT_CHECKSUMS, None)
    return read(cursor)


def _has_application_id(cursor: Cursor) -> bool:
    cursor.execute("PRAGMA application_id")
    marked: bool = cursor.fetchone()[0] == APPLICATION_ID
    return marked


def _tables(cursor: Cursor) -> set[str]:
    cursor.execute("SELECT name FROM sqlite_master WHERE type = 'table'")
    return {name for (name,) in cursor.fetchall()}


def _unsupported_format(path: str, file_format: str, release: str | None) -> StartError:
    """Return the error for an unsupported format.

    :param release: the release that wrote the file, or None if it predates 0.1.0.
    """
    maker = "the release that made it"
    if release is not None:
        section = cite_manual("operator/upgrading", "Going back")
        maker = f"cartnet {release}, or go back as {section} describes"
    return StartError(
        f"{path} has format {file_format}, but this release ({__version__}) "
        f"reads formats {versions.FIRST} to {versions.NEWEST}: start the "
        f"replica with {maker}"
    )


def _describe_replica(replica: str, group: str, cluster: str) -> str:
    return f"replica {replica} of group {group} in cluster {cluster}"


def _difference(stored: str, owner: Owner) -> str:
    """Describe how the stored members differ from the configured ones."""
    actual: dict[str, str] = dict(json.loads(stored))
    expected = dict(owner.members)
    parts = []
    for name in sorted(actual.keys() | expected.keys()):
        if actual.get(name) != expected.get(name):
            parts.append(
                f"{name} is {actual.get(name, 'not listed')} in that file but"
                f" {expected.get(name, 'not listed')} in the configuration"
            )
    return ", ".join(parts) or "their order or kind differs"
